#include "system/base/telemetry/recent_rate.h"

#include <gtest/gtest.h>

#include "system/base/telemetry/metrics.h"

namespace quern {
namespace {

constexpr Duration minute = Duration::seconds(60);
Instant second(int64_t n) { return Instant{} + Duration::seconds(n); }

TEST(RecentRate, forgets_what_is_older_than_its_period) {
    RecentRate rate;
    uint64_t total = 0;
    EXPECT_EQ(rate.take(second(0), total, minute), 0u);
    for (int64_t n = 1; n <= 100; ++n) EXPECT_EQ(rate.take(second(n), total += 600, minute), 600u);
    for (int64_t n = 101; n < 130; ++n) rate.take(second(n), total, minute);
    EXPECT_EQ(rate.take(second(130), total, minute), 300u);
    EXPECT_EQ(rate.take(second(160), total, minute), 0u);
}

TEST(RecentRate, begins_anew_when_the_counter_goes_back) {
    RecentRate rate;
    rate.take(second(0), 1000, minute);
    EXPECT_EQ(rate.take(second(1), 10, minute), 0u);
    EXPECT_EQ(rate.take(second(2), 30, minute), 20u);
}

TEST(RecentRate, a_busy_share_is_shown_as_a_fraction) {
    RecentRate rate;
    Metrics metrics;
    rate.take_busy(second(0), {}, minute);
    metrics.gauge("load").set_thousandths(rate.take_busy(second(100), Duration::seconds(6), minute));
    EXPECT_EQ(metrics.to_prometheus(), "# TYPE quern_load gauge\nquern_load 0.060\n");
    EXPECT_EQ(rate.take_busy(second(200), Duration::seconds(500), minute), 1000u);
}

}  // namespace
}  // namespace quern
