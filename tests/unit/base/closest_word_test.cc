#include "system/base/closest_word.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quern {
namespace {

TEST(ClosestWord, each_kind_of_edit_counts_once) {
    EXPECT_EQ(edit_distance("zone", "zone"), 0U);
    for (const char* typed : {"zon", "zones", "zane", "zoen"}) EXPECT_EQ(edit_distance(typed, "zone"), 1U) << typed;
    EXPECT_EQ(edit_distance("", "zone"), 4U);
    EXPECT_EQ(edit_distance("kitten", "sitting"), 3U);
}

TEST(ClosestWord, the_first_of_the_closest_wins) {
    const std::vector<std::string> words = {"sends", "send", "sent"};
    EXPECT_EQ(closest_word("sen", words), "send");
    EXPECT_EQ(closest_word("sent", words), "sent");
}

TEST(ClosestWord, a_distant_word_is_not_suggested) {
    const std::vector<std::string> words = {"zone", "visibility_timeout"};
    EXPECT_EQ(closest_word("zo", words), "zone");
    EXPECT_EQ(closest_word("zo", words, 1), "");
    EXPECT_EQ(closest_word("z", words), "");
    EXPECT_EQ(closest_word("visibility_time", words), "visibility_timeout");
    EXPECT_EQ(closest_word(std::string(100'000, 'z'), words), "");
}

}  // namespace
}  // namespace quern
