// The small books behind what people see: charts, trends, consumers and events.
#include <gtest/gtest.h>

#include "system/replica/host/monitor/node_history.h"
#include "system/replica/service/traffic.h"

namespace quern::replica {
namespace {

using metadata::Span;

TEST(Pulse, a_steady_rate_is_flat_though_samples_are_uneven_and_numbers_wrap) {
    Pulse pulse;
    const int64_t begun = (int64_t{1} << 32) - 3'900'000;
    int64_t ms = 0;
    for (int i = 0; ms < 4'000'000; ms += 1000 + 10 * (++i % 7))
        pulse.add({begun + ms}, {static_cast<uint32_t>(UINT32_MAX - 390'000 + ms / 10), 0, 5});
    for (const Span span : {Span::five_minutes, Span::hour}) {
        const Pulse::Chart chart{span, {begun + ms - 3000}, metadata::points_of(span)};
        ASSERT_EQ(pulse.rates(0, chart).size(), chart.points);
        for (const int64_t rate : pulse.rates(0, chart)) EXPECT_NEAR(static_cast<double>(rate), 100'000, 200);
        EXPECT_EQ(pulse.levels(2, chart), std::vector<int64_t>(chart.points, 5));
    }
    EXPECT_EQ(pulse.rate(0), 100);
}

int64_t full_in_ms(int minutes, const std::function<uint64_t(int second)>& room) {
    NodeHistory history;
    for (int second = 0; second <= minutes * 60; ++second)
        history.add(Instant{} + Duration::seconds(second), {second * 1000}, {.room_bytes = room(second)});
    metadata::HealthReport report;
    history.describe({}, report);
    return report.full_in_ms;
}

TEST(NodeHistory, a_disk_is_filling_only_if_it_loses_room_all_the_time) {
    const auto steadily = [](int second) { return uint64_t{1000} * (10'600 - second); };
    EXPECT_EQ(full_in_ms(9, steadily), 0);
    EXPECT_EQ(full_in_ms(10, steadily) / 1000, 10'000);
    EXPECT_EQ(full_in_ms(60, [](int second) { return second < 3000 ? 9'000'000'000u : 1'000'000u; }), 0);
}

TEST(ConsumerBook, one_user_fills_half_and_all_are_forgotten_when_they_have_left) {
    ConsumerBook book;
    for (size_t i = 0; i < ConsumerBook::consumers_max / 2; ++i)
        ASSERT_NE(book.asked(GroupId(1), QueueId(1), UserId(1), std::to_string(i), {}), 0u);
    EXPECT_EQ(book.asked(GroupId(1), QueueId(1), UserId(1), "one more", {}), 0u);
    EXPECT_NE(book.asked(GroupId(1), QueueId(2), UserId(2), "another", {}), 0u);
    EXPECT_EQ(book.count(QueueId(2), {}), 1u);
    const queue::GroupState state;
    for (const int64_t seconds : {60, 61}) {
        for (int i = 0; i < 30; ++i)
            book.sweep(Instant{} + Duration::seconds(seconds),
                       [&state](GroupId, QueueId) { return ConsumerBook::Led{&state}; });
        EXPECT_EQ(book.size(), seconds == 60 ? ConsumerBook::consumers_max / 2 + 1 : 0);
    }
}

TEST(Traffic, the_purges_of_one_leave_room_for_those_of_another) {
    Metrics metrics;
    Traffic traffic(metrics);
    for (size_t i = 0; i < Traffic::news_max; ++i)
        traffic.note_purge({{}, QueueId(1), 1, "ann key " + std::to_string(i)});
    traffic.note_purge({{}, QueueId(2), 1, "bob"});
    const std::vector<Traffic::Purge> purges = traffic.take_purges();
    EXPECT_EQ(purges.size(), Traffic::news_max / 2 + 1);
    EXPECT_EQ(purges.back().asker, "bob");
}

TEST(EventBook, forgets_the_oldest_when_it_is_full) {
    EventBook book;
    const metadata::Look first{.events_max = 1, .events_after = {1}};
    for (size_t i = 0; i < EventBook::events_max; ++i) book.add({{static_cast<int64_t>(i) + 2}});
    EXPECT_EQ(book.find(first).at(0).time.ms, 2);
    for (size_t i = 0; i <= EventBook::events_max; ++i) book.add({{900}, "queue_changed"});
    EXPECT_EQ(book.find(first).at(0).time.ms, 2) << "users cannot push out what administrators did";
    book.add({{500}});
    EXPECT_EQ(book.find(first).at(0).time.ms, 3);
}

}  // namespace
}  // namespace quern::replica
