#include "system/base/cluster_time_estimate.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

constexpr Instant at_seconds(int64_t seconds) { return Instant{seconds * 1'000'000'000}; }

TEST(ClusterTimeEstimate, goes_on_with_the_local_clock) {
    ClusterTimeEstimate time;
    EXPECT_FALSE(time.known());
    EXPECT_EQ(time.at(at_seconds(3)).ms, 0);
    time.saw({1000}, at_seconds(0));
    EXPECT_EQ(time.at(at_seconds(5)).ms, 6000);
    time.saw({8000}, at_seconds(5));
    EXPECT_EQ(time.at(at_seconds(6)).ms, 9000);
}

// A client that used such an old time for its requests would have them refused as late, again and again.
TEST(ClusterTimeEstimate, what_was_long_true_when_it_was_told_sets_nothing_back) {
    ClusterTimeEstimate time;
    time.saw({1000}, at_seconds(0));
    time.saw({900}, at_seconds(5));
    time.saw({2000}, at_seconds(5));
    EXPECT_EQ(time.at(at_seconds(5)).ms, 6000 - 5);
}

TEST(ClusterTimeEstimate, a_local_clock_that_runs_fast_is_set_right) {
    ClusterTimeEstimate time;
    time.saw({1000}, at_seconds(0));
    time.saw({5500}, at_seconds(5));
    time.saw({9500}, at_seconds(9));
    EXPECT_EQ(time.at(at_seconds(9)).ms, 10'000 - 9);
    time.saw({10'000}, at_seconds(10));
    EXPECT_EQ(time.at(at_seconds(10)).ms, 10'500 - 5);
}

TEST(ClusterTimeEstimate, one_late_answer_sets_back_no_more_than_a_clock_can_drift) {
    ClusterTimeEstimate time;
    time.saw({1000}, at_seconds(0));
    time.saw({99'000}, at_seconds(100));
    EXPECT_EQ(time.at(at_seconds(100)).ms, 101'000 - 100);
}

TEST(ClusterTimeEstimate, the_first_answer_after_a_quiet_day_ends_the_drift) {
    ClusterTimeEstimate time;
    time.saw({1000}, at_seconds(0));
    time.saw({86'392'000}, at_seconds(86'400));
    EXPECT_EQ(time.at(at_seconds(86'400)).ms, 86'392'000);
}

}  // namespace
}  // namespace quern
