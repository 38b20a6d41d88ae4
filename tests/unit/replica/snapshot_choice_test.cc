#include "system/replica/host/snapshot_choice.h"

#include <gtest/gtest.h>

namespace quern::replica {
namespace {

std::vector<uint32_t> groups_chosen(std::vector<SnapshotCandidate> candidates, uint64_t free_bytes = 250) {
    std::vector<uint32_t> numbers;
    for (const GroupId group : choose_snapshots(std::move(candidates), {free_bytes, 16}))
        numbers.push_back(group.value);
    return numbers;
}

TEST(SnapshotChoice, idle_groups_leave_the_old_segments_together_with_the_busy_one) {
    EXPECT_EQ(groups_chosen({{GroupId(0), 0, 256, 0}, {GroupId(1), 0, 256, 1}, {GroupId(2), 256, 256, 0}}),
              (std::vector<uint32_t>{0, 1}));
}

TEST(SnapshotChoice, a_log_of_live_messages_is_left_alone) {
    EXPECT_TRUE(groups_chosen({{GroupId(0), 0, 256, 0}, {GroupId(1), 0, 256, 241}}).empty());
    EXPECT_EQ(groups_chosen({{GroupId(0), 0, 256, 0}, {GroupId(1), 0, 256, 240}}).size(), 2u);
}

TEST(SnapshotChoice, the_copies_of_all_groups_must_fit_together) {
    const std::vector<SnapshotCandidate> two{{GroupId(1), 0, 384, 100}, {GroupId(2), 0, 384, 100}};
    EXPECT_TRUE(groups_chosen(two, 199).empty());
    EXPECT_EQ(groups_chosen(two, 200).size(), 2u);
}

TEST(SnapshotChoice, garbage_before_live_messages_is_freed_without_copying_them) {
    EXPECT_EQ(groups_chosen({{GroupId(2), 192, 256, 100}, {GroupId(1), 0, 256, 0}}), std::vector<uint32_t>{1});
}

TEST(SnapshotChoice, nothing_is_written_while_a_group_cannot_leave_the_oldest_segment) {
    EXPECT_TRUE(groups_chosen({{GroupId(0), 0, 256, 0}, {GroupId(1), 0, 0, 0}, {GroupId(2), 0, 256, 0}}).empty());
}

}  // namespace
}  // namespace quern::replica
