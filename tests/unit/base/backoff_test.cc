#include "system/base/backoff.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

constexpr uint64_t least_random = 0;
constexpr uint64_t most_random = UINT64_MAX;

TEST(Backoff, doubles_up_to_its_bound_and_begins_anew_after_a_success) {
    Backoff backoff(Duration::milliseconds(10), Duration::milliseconds(50), 50);
    for (const int64_t ms : {10, 20, 40, 50, 50}) EXPECT_EQ(backoff.next(least_random), Duration::milliseconds(ms));
    backoff.reset();
    EXPECT_EQ(backoff.next(least_random), Duration::milliseconds(10));
}

TEST(Backoff, is_longer_by_its_spread_at_most) {
    Backoff backoff(Duration::milliseconds(10), Duration::milliseconds(50), 50);
    EXPECT_EQ(backoff.next(most_random), Duration::milliseconds(15));
    EXPECT_EQ(backoff.spread(Duration::milliseconds(50), most_random), Duration::milliseconds(75));
}

}  // namespace
}  // namespace quern
