#include "system/replica/service/entry_pace.h"

#include <gtest/gtest.h>

#include "system/base/tuning.h"

namespace quern::replica {
namespace {

constexpr Instant begun{1'000'000'000};

void leave(EntryPace& pace, size_t entries, Instant now = begun) {
    for (size_t i = 0; i < entries; ++i) pace.left(now, {});
}

TEST(EntryPace, a_few_entries_leave_at_once) {
    EntryPace pace;
    for (size_t under_way = 0; under_way < usual_tuning.entries_at_once; ++under_way) {
        EXPECT_LE(pace.next(), begun);
        pace.left(begun, {});
    }
    EXPECT_GT(pace.next(), begun);
}

// A write takes 8 ms. An entry that comes in the middle of one leaves before the next.
TEST(EntryPace, others_follow_while_the_disk_writes) {
    EntryPace pace;
    leave(pace, usual_tuning.entries_at_once);
    EXPECT_EQ(pace.next(), begun + usual_tuning.entry_distance);
    leave(pace, 1, begun + usual_tuning.entry_distance);
    EXPECT_EQ(pace.next(), begun + usual_tuning.entry_distance + usual_tuning.entry_distance);
    leave(pace, usual_tuning.entries_under_way_max - pace.under_way() - 1);
    EXPECT_NE(pace.next(), Instant::never());
    leave(pace, 1);
    EXPECT_EQ(pace.next(), Instant::never());
}

TEST(EntryPace, entries_for_distant_followers_are_spread_over_the_round_trip) {
    constexpr Duration round_trip = Duration::milliseconds(2);
    EntryPace pace;
    leave(pace, usual_tuning.entries_at_once);
    EXPECT_EQ(pace.next(round_trip), begun + Duration::microseconds(250));
    EXPECT_EQ(pace.next(Duration::microseconds(200)), begun + usual_tuning.entry_distance);
    EXPECT_EQ(pace.next(Duration::milliseconds(200)), begun + usual_tuning.entry_distance);
    leave(pace, usual_tuning.entries_per_round_trip);
    EXPECT_EQ(pace.next(round_trip), begun + usual_tuning.entry_distance);
}

TEST(EntryPace, much_under_way_lets_only_little_go_until_it_is_applied) {
    for (const EntryPace::Load much :
         {EntryPace::Load{usual_tuning.busy_entry_bytes, 0}, EntryPace::Load{0, usual_tuning.busy_entry_messages}}) {
        EntryPace pace;
        pace.left(begun, much);
        EXPECT_FALSE(pace.only_light());
        leave(pace, usual_tuning.entries_at_once);
        EXPECT_TRUE(pace.only_light());
        EXPECT_EQ(pace.next(), begun + usual_tuning.entry_distance);
        pace.ended();
        EXPECT_FALSE(pace.only_light());
    }
}

void commit(EntryPace& pace, size_t commands, Instant now = begun) {
    pace.left(now, {.commands = commands});
    pace.ended();
}

TEST(EntryPace, a_light_load_never_waits_for_more_commands) {
    EntryPace pace;
    for (int round = 0; round < 100; ++round) {
        commit(pace, usual_tuning.gathering_commands_min - 1);
        ASSERT_LE(pace.gathers_until(1), begun);
    }
}

TEST(EntryPace, under_load_an_entry_waits_briefly_for_most_of_the_commands_in_flight) {
    EntryPace pace;
    pace.left(begun, {.commands = 40});
    pace.left(begun, {.commands = 30});
    EXPECT_EQ(pace.gathers_until(59), begun + usual_tuning.gathering_time);
    EXPECT_LE(pace.gathers_until(60), begun);
    pace.ended();
    pace.ended();
    EXPECT_EQ(pace.gathers_until(1), begun + usual_tuning.gathering_time);
}

TEST(EntryPace, after_a_burst_only_one_entry_waits_in_vain) {
    EntryPace pace;
    commit(pace, 200);
    const Instant late = pace.gathers_until(1);
    ASSERT_GT(late, begun);
    commit(pace, 1, late);
    EXPECT_LE(pace.gathers_until(1), late);
}

TEST(EntryPace, a_peak_fades_while_entries_overlap) {
    EntryPace pace;
    pace.left(begun, {.commands = 200});
    for (int round = 0; round < 50; ++round) {
        pace.left(begun, {.commands = 1});
        pace.ended();
    }
    EXPECT_LE(pace.gathers_until(1), begun);
}

}  // namespace
}  // namespace quern::replica
