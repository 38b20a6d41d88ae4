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

}  // namespace
}  // namespace quern::replica
