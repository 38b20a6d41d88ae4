#include "harness/invariants/listing_rules.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

// Judges a page of at most two names that begin with q, behind q1. Version 2 has lost q3.
std::string judged(std::vector<std::string> names, bool more, uint64_t from = 1, uint64_t until = 1) {
    ListingRules rules;
    rules.exist(CatalogueVersion(1), {"q1", "q2", "q3", "q4", "r"});
    rules.exist(CatalogueVersion(2), {"q1", "q2", "q4", "r"});
    return rules.judge({"q", "q1", 2, CatalogueVersion(from), std::move(names), more, CatalogueVersion(until)});
}

TEST(ListingRules, a_name_that_went_meanwhile_may_be_there_or_not) {
    EXPECT_EQ(judged({"q2", "q3"}, true, 1, 2), "");
    EXPECT_EQ(judged({"q2", "q4"}, false, 1, 2), "");
    EXPECT_EQ(judged({"q2", "q4"}, false), "q3 is missing");
    EXPECT_EQ(judged({"q2", "q3"}, true, 2, 2), "q3 does not belong there");
}

TEST(ListingRules, a_page_says_whether_more_follows) {
    EXPECT_EQ(judged({"q2"}, true), "");
    EXPECT_EQ(judged({"q2", "q3"}, false), "q4 is missing");
    EXPECT_NE(judged({"q2", "q4"}, true, 2, 2), "");
    EXPECT_NE(judged({}, true), "");
}

TEST(ListingRules, a_page_is_the_one_that_was_asked_for) {
    EXPECT_EQ(judged({"q1", "q2"}, true), "q1 is out of order");
    EXPECT_EQ(judged({"q2", "r"}, false), "r does not belong there");
    EXPECT_NE(judged({"q2", "q3", "q4"}, false), "");
    EXPECT_NE(judged({"q2", "q3"}, true, 2, 1), "");
}

}  // namespace
}  // namespace quern::harness
