// Tests the judges' table of tokens.
#include "harness/model/token_map.h"

#include <gtest/gtest.h>

namespace quern::harness {
namespace {

TEST(TokenMap, finds_exactly_what_it_was_given_first_in_any_order) {
    const auto key = [](uint64_t session, uint64_t seq) { return TokenKey{UserId(1), SessionId(session), seq}; };
    TokenMap<uint64_t> map;
    for (const uint64_t seq : {5, 9, 7}) EXPECT_EQ(map.keep_first(key(1, seq), seq), seq);
    for (const uint64_t seq : {5, 7, 9}) {
        EXPECT_EQ(map.keep_first(key(1, seq), 0), seq);
        ASSERT_NE(map.find(key(1, seq)), nullptr);
        EXPECT_EQ(*map.find(key(1, seq)), seq);
        EXPECT_EQ(map.find(key(1, seq + 1)), nullptr);
        EXPECT_EQ(map.find(key(2, seq)), nullptr);
    }
}

}  // namespace
}  // namespace quern::harness
