#include "system/base/telemetry/metrics.h"

#include <gtest/gtest.h>

namespace quern {
namespace {

TEST(Metrics, a_family_with_and_without_labels_has_one_type_line) {
    Metrics metrics;
    for (const char* name : {"a", "a_b", "a{x=\"1\"}"}) metrics.gauge(name).set(1);
    EXPECT_EQ(metrics.to_prometheus(),
              "# TYPE quern_a gauge\nquern_a 1\nquern_a{x=\"1\"} 1\n# TYPE quern_a_b gauge\nquern_a_b 1\n");
}

TEST(Metrics, series_of_one_name_share_their_heading) {
    Metrics metrics;
    metrics.gauge(labelled(labelled("a", "x", "1"), "y", "2")).set_thousandths(-80);
    metrics.gauge(labelled("a", "x", "2")).set(3);
    EXPECT_EQ(metrics.to_prometheus(), "# TYPE quern_a gauge\nquern_a{x=\"1\",y=\"2\"} -0.080\nquern_a{x=\"2\"} 3\n");
}

TEST(Metrics, a_time_counts_in_all_buckets_from_its_bound_on) {
    Metrics metrics;
    for (const int64_t us : {250, 251, 31'000'000})
        metrics.histogram(labelled("t", "of", "x")).record(Duration::microseconds(us));
    const std::string text = metrics.to_prometheus();
    for (const char* line : {"t_bucket{of=\"x\",le=\"0.00025\"} 1\n", "t_bucket{of=\"x\",le=\"0.0005\"} 2\n",
                             "t_bucket{of=\"x\",le=\"30\"} 2\n", "t_bucket{of=\"x\",le=\"+Inf\"} 3\n",
                             "t_sum{of=\"x\"} 31.000501\n", "t_count{of=\"x\"} 3\n"}) {
        EXPECT_NE(text.find(line), std::string::npos) << line << text;
    }
}

TEST(TimeBuckets, quantiles_lie_within_their_buckets) {
    TimeBuckets times;
    EXPECT_EQ(times.quantile_us(99), 0);
    for (int i = 0; i < 98; ++i) times.record(Duration::microseconds(700));
    const TimeBuckets before = times;
    for (int i = 0; i < 2; ++i) times.record(Duration::milliseconds(200));
    EXPECT_EQ(times.quantile_us(49), 750);
    EXPECT_EQ(times.quantile_us(99), 175'000);
    EXPECT_EQ(times.since(before).quantile_us(50), 175'000);
}

}  // namespace
}  // namespace quern
