// Which writes leave with a batch, without any disk.
#include "system/storage/wal/write_queue.h"

#include <gtest/gtest.h>

#include "system/base/tuning.h"

namespace quern::storage {
namespace {

constexpr size_t heavy = Tuning{}.light_write_bytes_max + 1;

class WriteQueueTest : public testing::Test {
protected:
    void SetUp() override {
        for (const uint32_t group : {1, 2}) {
            GroupChange change;
            change.group = GroupId(group);
            change.create = true;
            add(group == 1 ? 'x' : 'y', change);
        }
        EXPECT_EQ(take(2), "xy");
        done.clear();
    }
    bool add(char name, const GroupChange& change) {
        WriteQueue::Durable durable = [this, name](const Result<void>&) { done += name; };
        return queue.add({change}, durable).has_value();
    }
    // Appends one entry to the group's log.
    void write(char name, uint32_t group, size_t bytes) {
        GroupChange change;
        change.group = GroupId(group);
        change.entries.push_back(
            {change.group, LogIndex(++last[group]), Term(1), 0, Buffer::copy_of(std::string(bytes, 'b'))});
        ASSERT_TRUE(add(name, change));
    }
    void vote(char name, uint32_t group) {
        GroupChange change;
        change.group = GroupId(group);
        change.has_hard_state = true;
        change.term = Term(2);
        ASSERT_TRUE(add(name, change));
    }
    // Returns the names of the writes taken out.
    std::string take(size_t count) {
        done.clear();
        for (WriteQueue::Durable& durable : queue.take(count).durable) durable({});
        return done;
    }
    std::string take_all() { return take(queue.all().most); }

    GroupLogs logs;
    WriteQueue queue{logs, usual_tuning};
    std::string done;
    std::map<uint32_t, uint64_t> last;
};

TEST_F(WriteQueueTest, light_writes_go_alone_once_and_then_with_the_first_heavy_one) {
    write('A', 1, heavy);
    write('b', 2, 10);
    write('c', 1, 10);  // of the heavy one's group: its order stands
    WriteQueue::Eligible next = queue.let_light_pass();
    EXPECT_EQ(next.most, 1u);
    EXPECT_EQ(take(next.most), "b");
    write('d', 2, 10);
    next = queue.let_light_pass();
    EXPECT_EQ(next.least, 2u);
    EXPECT_EQ(take_all(), "dAc");
}

TEST_F(WriteQueueTest, votes_pass_entries_that_wait_for_room) {
    write('A', 1, 10);
    vote('v', 2);
    vote('w', 1);  // its group has an entry before it
    const WriteQueue::Eligible urgent = queue.let_urgent_pass();
    EXPECT_EQ(urgent.most, 1u);
    EXPECT_EQ(take_all(), "vAw");
}

// Entries that came behind a snapshot that replaces their log would leave a gap, or follow what they never followed.
TEST_F(WriteQueueTest, a_snapshot_passes_entries_of_its_group_only_if_it_was_made_of_that_log) {
    const auto passes = [](uint64_t index, uint64_t term, bool keep_suffix) {
        GroupLogs on_disk;
        const EntryRecord first{.index = LogIndex(1), .term = Term(1)};
        EXPECT_TRUE(on_disk[GroupId(1)].put(first.index, Position::make(first, 1, 0, false)));
        WriteQueue writes(on_disk, usual_tuning);
        GroupChange entry, snapshot;
        entry.group = snapshot.group = GroupId(1);
        entry.entries.push_back({entry.group, LogIndex(2), Term(1), 0, Buffer::copy_of("b")});
        snapshot.snapshot_index = LogIndex(index);
        snapshot.snapshot_term = Term(term);
        snapshot.keep_suffix = keep_suffix;
        WriteQueue::Durable durable;
        EXPECT_TRUE(writes.add({entry}, durable) && writes.add({snapshot}, durable));
        return writes.let_urgent_pass().most == 1;
    };
    EXPECT_TRUE(passes(1, 1, true));
    EXPECT_FALSE(passes(1, 1, false));
    EXPECT_FALSE(passes(1, 2, true));
    EXPECT_FALSE(passes(2, 1, true));
}

TEST_F(WriteQueueTest, a_batch_is_bounded_by_the_room_and_by_its_target) {
    for (char name = 'a'; name < 'k'; ++name) write(name, 1, 1'000'000);
    EXPECT_EQ(queue.choose(1'000, 999, queue.all()).bytes, 0u);
    EXPECT_EQ(queue.choose(1'000, 3'500'000, queue.all()).count, 3u);
    EXPECT_EQ(queue.choose(1'000, UINT64_MAX, queue.all()).count, usual_tuning.wal_batch_bytes_target / 1'000'000);
    EXPECT_EQ(queue.choose(1'000, UINT64_MAX, {6, 10}).count, 6u);
}

// Reads would else take the old payload from the cache until the write begins.
TEST_F(WriteQueueTest, an_entry_that_overwrites_another_counts_as_a_cut) {
    write('a', 1, 10);
    EXPECT_FALSE(queue.cuts());
    last[1] = 0;
    write('b', 1, 20);
    EXPECT_TRUE(queue.cuts());
    EXPECT_EQ(take_all(), "ab");
    EXPECT_FALSE(queue.cuts());
}

TEST_F(WriteQueueTest, knows_what_the_log_will_hold) {
    write('a', 1, 10);
    ASSERT_NE(queue.entry(GroupId(1), LogIndex(1)).payload, nullptr);
    EXPECT_EQ(queue.entry(GroupId(1), LogIndex(1)).payload->size(), 10u);
    EXPECT_FALSE(queue.entry(GroupId(2), LogIndex(1)).decides);
    EXPECT_FALSE(queue.cuts());
    GroupChange cut;
    cut.group = GroupId(1);
    cut.truncate_from = LogIndex(1);
    ASSERT_TRUE(add('c', cut));
    EXPECT_TRUE(queue.cuts());
    EXPECT_TRUE(queue.entry(GroupId(1), LogIndex(1)).decides);
    EXPECT_EQ(queue.entry(GroupId(1), LogIndex(1)).payload, nullptr);
    take_all();
    EXPECT_FALSE(queue.cuts());
    EXPECT_TRUE(queue.pending(GroupId(1)));  // it is on its way
    queue.all_durable();
    EXPECT_FALSE(queue.pending(GroupId(1)));
}

TEST_F(WriteQueueTest, a_change_that_does_not_follow_is_not_queued) {
    write('a', 1, 10);
    ++last[1];
    GroupChange gap;
    gap.group = GroupId(1);
    gap.entries.push_back({gap.group, LogIndex(3), Term(1), 0, Buffer()});
    EXPECT_FALSE(add('b', gap));
    EXPECT_EQ(take_all(), "a");
}

}  // namespace
}  // namespace quern::storage
