#include "system/balancer/telemetry/line_counter.h"

#include <gtest/gtest.h>

namespace quern::balancer {
namespace {

constexpr Duration interval = Duration::seconds(60);
constexpr Instant start{1'000'000'000};
constexpr Duration second = Duration::seconds(1);
constexpr LineCounter::Bounds bounds{};

TEST(LineCounter, the_first_of_each_kind_is_written_and_the_rest_counted) {
    LineCounter counter(interval, bounds);
    EXPECT_TRUE(counter.first(start, "ann", "a"));
    EXPECT_FALSE(counter.first(start + second, "ann", "a"));
    EXPECT_TRUE(counter.first(start + second, "ann", "b"));
    EXPECT_TRUE(counter.first(start + second, "bob", "a"));
    EXPECT_EQ(counter.next_end(), start + interval);
    EXPECT_TRUE(counter.take_ended(start + second).empty());
    const auto ended = counter.take_ended(start + interval);
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_EQ(ended[0].kind + ended[0].source, "aann");
    EXPECT_EQ(ended[0].count, 1U);
    EXPECT_TRUE(counter.first(start + interval, "ann", "a"));
}

TEST(LineCounter, so_many_of_a_kind_are_written_as_the_bounds_say) {
    LineCounter counter(interval, {.written_max = 3});
    int written = 0;
    for (int i = 0; i < 10; ++i) written += counter.first(start, "ann", "purge");
    EXPECT_EQ(written, 3);
    EXPECT_TRUE(counter.first(start, "ann", "grant"));
    const auto ended = counter.take_ended(start + interval);
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_EQ(ended[0].kind, "purge");
    EXPECT_EQ(ended[0].count, 7U);
}

TEST(LineCounter, the_first_about_each_object_is_written_within_a_bound) {
    LineCounter counter(interval, {.written_max = 3, .objects_max = 2, .objects_all_max = 3});
    for (int i = 0; i < 10; ++i) counter.first(start, "ann", "purge", "hers");
    EXPECT_TRUE(counter.first(start, "ann", "purge", "yours"));
    EXPECT_FALSE(counter.first(start, "ann", "purge", "yours"));
    EXPECT_FALSE(counter.first(start, "ann", "purge", "a third"));
    const auto ended = counter.take_ended(start + interval);
    ASSERT_EQ(ended.size(), 1U);
    EXPECT_EQ(ended[0].count, 9U);
    // The objects of all sources together have a limit, too.
    int written = 0;
    for (const char* source : {"ann", "bob"}) {
        for (int i = 0; i < 10; ++i) written += counter.first(start, source, "purge", i < 5 ? "one" : "two");
    }
    EXPECT_EQ(written, 4 + 3);
}

TEST(LineCounter, kinds_and_sources_are_bounded) {
    LineCounter counter(interval, bounds);
    size_t written = 0;
    for (size_t i = 0; i < 1000; ++i) written += counter.first(start, "ann", std::to_string(i));
    EXPECT_EQ(written, bounds.kinds_max);
    for (size_t i = 0; i < 1000; ++i) written += counter.first(start, std::to_string(i), std::to_string(i));
    EXPECT_EQ(written, bounds.kinds_max + bounds.sources_max - 1 + bounds.kinds_max);
    uint64_t counted = 0;
    for (const auto& ended : counter.take_ended(start + interval)) counted += ended.count;
    EXPECT_EQ(written + counted, 2000U);
    EXPECT_EQ(counter.next_end(), std::nullopt);
}

}  // namespace
}  // namespace quern::balancer
