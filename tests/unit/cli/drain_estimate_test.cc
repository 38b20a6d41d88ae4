#include "system/cli/job/drain_estimate.h"

#include <gtest/gtest.h>

namespace quern::cli {
namespace {

Instant after_minutes(int64_t minutes) { return Instant{} + Duration::seconds(60 * minutes); }

TEST(DrainEstimate, tells_the_time_once_a_group_has_left_and_only_with_a_new_size) {
    DrainEstimate estimate;
    EXPECT_EQ(estimate.text(), "");
    estimate.take(after_minutes(0), 80 << 10);
    estimate.take(after_minutes(1), 80 << 10);
    EXPECT_EQ(estimate.text(), ", 80 GiB left");
    estimate.take(after_minutes(2), 60 << 10);
    estimate.take(after_minutes(3), 60 << 10);
    EXPECT_EQ(estimate.text(), ", 60 GiB left, about 6 min");
    estimate.take(after_minutes(4), 90 << 10);
    EXPECT_EQ(estimate.text(), ", 90 GiB left");
    estimate.take(after_minutes(9), 0);
    EXPECT_EQ(estimate.text(), "");
}

TEST(SizeText, has_two_digits_or_more) {
    EXPECT_EQ(size_text(1'023), "1023 bytes");
    EXPECT_EQ(size_text(1'024), "1.0 KiB");
    EXPECT_EQ(size_text(1'048'575), "1023 KiB");
    EXPECT_EQ(size_text(1'300'000'000), "1.2 GiB");
    EXPECT_EQ(size_text(UINT64_MAX), "15 EiB");
}

}  // namespace
}  // namespace quern::cli
