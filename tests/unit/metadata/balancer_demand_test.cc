// How many pure balancers are wanted.
#include <gtest/gtest.h>

#include "system/metadata/planner/demand.h"

namespace quern::metadata {
namespace {

struct BalancerDemand : testing::Test {
    static constexpr int64_t patience_ms = 1'800'000;
    uint32_t wanted(const std::vector<uint32_t>& busy, int64_t after_ms = 0) {
        return demand.take_balancers(busy, now_ms += after_ms, patience_ms);
    }
    Demand demand;
    int64_t now_ms = 0;
};

TEST_F(BalancerDemand, none_are_wanted_without_any_and_else_at_least_two) {
    EXPECT_EQ(wanted({}), 0u);
    EXPECT_EQ(wanted({0}), 2u);
    EXPECT_EQ(wanted({0}, patience_ms), 2u);
}

TEST_F(BalancerDemand, more_are_wanted_at_once_above_60_per_cent) {
    EXPECT_EQ(wanted({600, 600, 600}), 3u);
    EXPECT_EQ(wanted({600, 600, 601}), 4u);
    EXPECT_EQ(wanted({UINT32_MAX, UINT32_MAX, UINT32_MAX}), 5u);
}

TEST_F(BalancerDemand, fewer_are_wanted_when_they_would_have_been_below_half_all_along) {
    EXPECT_EQ(wanted({499, 499, 499, 1}), 4u);
    EXPECT_EQ(wanted({499, 499, 499, 1}, patience_ms), 4u);
    EXPECT_EQ(wanted({499, 499, 499, 0}), 4u);
    EXPECT_EQ(wanted({0, 0, 0, 0}, patience_ms - 1), 4u);
    EXPECT_EQ(wanted({0, 0, 0, 0}, 1), 3u);
    EXPECT_EQ(wanted({0, 0, 0, 0}, patience_ms), 2u);
}

TEST_F(BalancerDemand, one_that_has_died_is_still_wanted) {
    EXPECT_EQ(wanted({300, 300, 300, 300}), 4u);
    EXPECT_EQ(wanted({400, 400, 400}, 5'000), 4u);
}

}  // namespace
}  // namespace quern::metadata
