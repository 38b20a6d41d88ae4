#include "system/base/closest_word.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quern {
namespace {

TEST(ClosestWord, EachKindOfEditCountsOnce) {
    EXPECT_EQ(edit_distance("zone", "zone"), 0U);
    for (const char* typed : {"zon", "zones", "zane", "zoen"}) EXPECT_EQ(edit_distance(typed, "zone"), 1U) << typed;
    EXPECT_EQ(edit_distance("", "zone"), 4U);
    EXPECT_EQ(edit_distance("kitten", "sitting"), 3U);
}

TEST(ClosestWord, TheFirstOfTheClosestWins) {
    const std::vector<std::string> words = {"sends", "send", "sent"};
    EXPECT_EQ(closest_word("sen", words), "send");
    EXPECT_EQ(closest_word("sent", words), "sent");
}

TEST(ClosestWord, ADistantWordIsNotSuggested) {
    const std::vector<std::string> words = {"zone", "visibility_timeout"};
    EXPECT_EQ(closest_word("zo", words), "zone");
    EXPECT_EQ(closest_word("zo", words, 1), "");
    EXPECT_EQ(closest_word("z", words), "");
    EXPECT_EQ(closest_word("visibility_time", words), "visibility_timeout");
    EXPECT_EQ(closest_word(std::string(100'000, 'z'), words), "");
}

}  // namespace
}  // namespace quern
