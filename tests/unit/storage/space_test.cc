// Tests a full disk (scenarios.md S32 to S36): the reserve, which writes wait and which do not, and how the node
// recovers by itself.
#include <gtest/gtest.h>

#include <algorithm>

#include "system/storage/wal/segment_set.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

struct Space : ::testing::Test {
    MemWorld world;
    std::unique_ptr<NodeStorage> node;
    uint64_t next = 1;
    uint64_t durable = 0;  // how many entries were written

    void SetUp() override {
        ASSERT_TRUE(world.format().has_value());
        open();
        ASSERT_TRUE(world.commit(*node, {create_group(1)}).has_value());
    }
    void open() {
        auto opened = world.open();
        ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
        node = std::move(*opened);
    }
    // Writes an entry. Returns false if the write waits or has failed.
    bool write() {
        const uint64_t before = durable;
        node->write({entries(1, next, 1, {std::string(8000, 'x')})}, [this](const Result<void>& done) {
            if (done) ++durable;
        });
        ++next;
        world.run();
        return durable > before;
    }
    void fill() {
        world.disk.capacity_bytes = world.disk.used_bytes();
        int written = 0;
        while (written < 1000 && write()) ++written;
        ASSERT_LT(written, 1000);
        ASSERT_TRUE(node->holds_writes());
    }
};

TEST_F(Space, marks_follow_the_free_bytes_with_hysteresis) {
    EXPECT_EQ(node->space(), SpaceState::ok);
    const uint64_t used = world.disk.used_bytes();
    const auto with_free = [&](uint64_t free_bytes) {
        world.disk.capacity_bytes = used + free_bytes;
        world.run_for(Duration::seconds(6));
        return node->space();
    };
    EXPECT_EQ(with_free(world.options.soft_free_bytes), SpaceState::ok);
    EXPECT_EQ(with_free(world.options.soft_free_bytes - 1), SpaceState::soft);
    EXPECT_EQ(with_free(world.options.soft_free_bytes), SpaceState::soft);
    EXPECT_EQ(with_free(world.options.hard_free_bytes - 1), SpaceState::hard);
    EXPECT_EQ(with_free(world.options.hard_free_bytes), SpaceState::hard);
    EXPECT_EQ(with_free(world.options.soft_free_bytes), SpaceState::soft);
    EXPECT_EQ(with_free(world.options.soft_free_bytes * 2), SpaceState::ok);
}

// A group that fills the disk faster than its space is checked must not take the last of it from the others.
TEST_F(Space, what_was_written_since_the_last_look_is_taken) {
    world.run_for(Duration::seconds(6));
    const uint64_t before = node->room_bytes();
    for (int i = 0; i < 30; ++i) {
        ASSERT_TRUE(write());
        EXPECT_LE(node->room_bytes(), before - i * uint64_t{8000} + 2 * world.options.segment_bytes);
    }
}

TEST_F(Space, the_reserve_goes_on_then_entries_wait_and_nothing_is_latched) {
    world.disk.capacity_bytes = world.disk.used_bytes();
    EXPECT_FALSE(node->holds_writes());
    while (write()) {}
    // Two spares of 64 KiB have room for about six entries each.
    EXPECT_GE(durable, 12u);
    EXPECT_EQ(node->space(), SpaceState::hard);
    EXPECT_TRUE(node->holds_writes());
    EXPECT_FALSE(node->failed());
    // There is still room for the vote of another group, but not for entries.
    EXPECT_TRUE(world.commit(*node, {create_group(2), hard_state(2, 2, 3)}).has_value());
    EXPECT_FALSE(write());
}

TEST_F(Space, what_waits_keeps_its_order_within_a_group) {
    fill();
    GroupChange nothing;  // an empty change shows that everything before it is durable
    nothing.group = GroupId(1);
    EXPECT_FALSE(world.commit(*node, {nothing}).has_value());
    EXPECT_FALSE(world.commit(*node, {hard_state(1, 2, 3)}).has_value());
    EXPECT_FALSE(world.commit(*node, {entries(1, next, 2, {"later"})}).has_value());
    world.disk.capacity_bytes += 1 << 20;
    world.run_for(Duration::seconds(2));
    EXPECT_FALSE(node->holds_writes());
    node.reset();
    world.forget();
    world.disk.crash_losing_all();
    open();
    const auto groups = node->take_recovered();
    ASSERT_EQ(groups.size(), 1u);
    EXPECT_EQ(groups[0].term, Term(2));
    ASSERT_EQ(groups[0].entries.size(), next);
    EXPECT_EQ(groups[0].entries.back().term, Term(2));
}

// If no spare can be made, its number is skipped. Recovery only uses numbers for the order of segments.
TEST_F(Space, a_log_with_numbers_left_out_is_recovered) {
    fill();
    world.run_for(Duration::seconds(3));  // it tries again now and then
    world.disk.capacity_bytes = UINT64_MAX;
    world.run_for(Duration::seconds(1));
    ASSERT_FALSE(node->holds_writes());
    for (int life = 1; life <= 2; ++life) {
        for (int i = 0; i < 20; ++i) ASSERT_TRUE(write());
        const auto is_there = [paths = world.disk.paths()](uint64_t number) {
            return std::find(paths.begin(), paths.end(), segment_path(number)) != paths.end();
        };
        EXPECT_TRUE(is_there(3));
        for (const uint64_t burnt : {4u, 5u, 6u}) EXPECT_FALSE(is_there(burnt));
        EXPECT_GT(world.disk.used_bytes(), 6 * world.options.segment_bytes);
        node.reset();
        world.forget();
        world.disk.crash_losing_all();
        open();
        const auto groups = node->take_recovered();
        ASSERT_EQ(groups.size(), 1u);
        EXPECT_EQ(groups[0].entries.size(), next - 1);
        EXPECT_EQ(groups[0].faulty_from, LogIndex());
    }
}

TEST_F(Space, it_clears_by_itself_when_a_snapshot_frees_segments) {
    fill();
    const uint64_t before = durable;
    // A snapshot above the entries on disk has to wait as well.
    EXPECT_FALSE(world.commit(*node, {snapshot_at(1, before + 1)}).has_value());
    ASSERT_TRUE(world.commit(*node, {snapshot_at(1, before)}).has_value());
    world.run_for(Duration::seconds(2));
    EXPECT_EQ(durable, before + 1);
    EXPECT_FALSE(node->holds_writes());
    world.disk.capacity_bytes += 4 * world.options.soft_free_bytes;
    world.run_for(Duration::seconds(2));
    EXPECT_EQ(node->space(), SpaceState::ok);
}

TEST_F(Space, it_clears_by_itself_when_the_disk_gets_room) {
    fill();
    const uint64_t before = durable;
    world.disk.capacity_bytes += 1 << 20;
    world.run_for(Duration::seconds(2));
    EXPECT_EQ(durable, before + 1);
    EXPECT_TRUE(write());
}

TEST_F(Space, a_vote_that_found_room_holds_nothing) {
    world.disk.capacity_bytes = world.disk.used_bytes();
    for (int term = 2; term < 100; ++term) {
        if (!world.commit(*node, {hard_state(1, term, 3)}).has_value()) break;
        ASSERT_FALSE(node->holds_writes()) << "term " << term;
    }
}

// This must hold however full the last segment is.
TEST(FullDisk, a_snapshot_finds_room_beside_a_write_larger_than_a_spare) {
    for (uint64_t last = 1; last <= 30; ++last) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        const std::unique_ptr<NodeStorage> node = std::move(*world.open());
        ASSERT_TRUE(world.commit(*node, {create_group(1)}).has_value());
        world.disk.capacity_bytes = world.disk.used_bytes();
        for (uint64_t index = 1; index <= last; ++index) {
            ASSERT_TRUE(world.commit(*node, {entries(1, index, 1, {std::string(2000, 'x')})}).has_value());
        }
        node->write({entries(1, last + 1, 1, {std::string(100'000, 'x')})}, [](const Result<void>&) {});
        world.run();
        EXPECT_TRUE(world.commit(*node, {snapshot_at(1, last)}).has_value()) << "beside " << last << " entries";
    }
}

TEST_F(Space, a_write_that_waits_leaves_no_trace) {
    fill();
    node.reset();
    world.forget();
    world.disk.crash_losing_all();
    open();
    const auto groups = node->take_recovered();
    ASSERT_EQ(groups.size(), 1u);
    EXPECT_EQ(groups[0].entries.size(), durable);
    EXPECT_EQ(groups[0].faulty_from, LogIndex(0));
}

TEST_F(Space, a_node_starts_on_a_full_disk_and_deletes_nothing) {
    fill();
    for (int round = 0; round < 3; ++round) {
        node.reset();
        world.forget();
        world.disk.crash_losing_all();
        world.disk.capacity_bytes = world.disk.used_bytes();
        open();
        const auto groups = node->take_recovered();
        ASSERT_EQ(groups.size(), 1u);
        EXPECT_EQ(groups[0].entries.size(), durable);
        next = durable + 1;
        write();
        EXPECT_FALSE(node->failed());
    }
    world.disk.capacity_bytes += 1 << 20;
    world.run_for(Duration::seconds(2));
    EXPECT_TRUE(write());
}

TEST_F(Space, the_reserve_is_released_once_even_if_others_take_it) {
    ASSERT_TRUE(write());
    EXPECT_EQ(node->releasable_bytes(), 0U);
    const uint64_t expected = world.disk.used_bytes() - world.options.segment_bytes / 8;
    for (int round = 0; round < 3; ++round) {
        world.disk.capacity_bytes = world.disk.used_bytes();
        world.run_for(Duration::seconds(6));
        node->release_reserve();
        EXPECT_TRUE(write());
        EXPECT_EQ(world.disk.used_bytes(), expected);
    }
    node.reset();
    world.forget();
    open();
    EXPECT_EQ(node->take_recovered().at(0).entries.size(), 4U);
}

TEST(FullDisk, a_node_that_restarts_without_a_spare_can_record_a_snapshot) {
    MemWorld world;
    world.options.segment_bytes = 1 << 20;
    ASSERT_TRUE(world.format().has_value());
    std::unique_ptr<NodeStorage> node = std::move(*world.open());
    ASSERT_TRUE(world.commit(*node, {create_group(1)}).has_value());
    world.disk.capacity_bytes = world.disk.used_bytes();
    uint64_t last = 0;
    while (last < 1000 && node->log_has_room_for(0))
        ASSERT_TRUE(world.commit(*node, {entries(1, ++last, 1, {std::string(20'000, 'x')})}).has_value());
    for (int round = 0; round < 3; ++round) {
        node.reset();
        world.forget();
        node = std::move(*world.open());
        EXPECT_EQ(node->take_recovered().at(0).entries.size(), last);
    }
    ASSERT_TRUE(world.commit(*node, {snapshot_at(1, last)}).has_value());
    world.run_for(Duration::seconds(2));
    EXPECT_TRUE(node->log_has_room_for(20'000));
}

}  // namespace
}  // namespace quern::test
