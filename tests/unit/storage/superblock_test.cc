#include "system/storage/superblock.h"

#include <gtest/gtest.h>

#include "system/storage/superblock_file.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

std::vector<uint8_t> file_of(uint64_t sequence, uint32_t version = format_version_current) {
    const Superblock superblock{version, {1, 2}, {3, 4}, NodeId(5)};
    const Buffer bytes = encode_superblock({superblock, sequence, false, false});
    return {bytes.data(), bytes.data() + bytes.size()};
}

void damage_copy(std::vector<uint8_t>& file, size_t copy) { file[copy * superblock_stride_bytes + 30] ^= 1; }

TEST(Superblock, all_copies_good) {
    const auto picked = pick_superblock(file_of(1));
    ASSERT_TRUE(picked.has_value());
    EXPECT_EQ(picked->superblock.node, NodeId(5));
    EXPECT_EQ(picked->superblock.node_uuid, (NodeUuid{3, 4}));
    EXPECT_EQ(picked->sequence, 1u);
    EXPECT_FALSE(picked->degraded);
}

TEST(Superblock, a_quorum_of_good_copies_is_enough) {
    auto file = file_of(1);
    for (size_t copy = 0; copy < superblock_copies - superblock_quorum; ++copy) {
        damage_copy(file, copy);
        const auto picked = pick_superblock(file);
        ASSERT_TRUE(picked.has_value()) << copy;
        EXPECT_TRUE(picked->degraded);
    }
    damage_copy(file, superblock_copies - 1);
    EXPECT_EQ(pick_superblock(file).error().code, ErrorCode::corrupt);
}

TEST(Superblock, a_stale_half_loses_against_the_newer_one) {
    auto file = file_of(1);
    const auto newer = file_of(2);
    const auto half = static_cast<std::ptrdiff_t>(superblock_stride_bytes * superblock_copies / 2);
    std::copy(newer.begin(), newer.begin() + half, file.begin());
    EXPECT_EQ(pick_superblock(file)->sequence, 2u);
    // If only one copy is new, its write was never completed.
    file = file_of(1);
    std::copy(newer.begin(), newer.begin() + superblock_copy_bytes, file.begin());
    EXPECT_EQ(pick_superblock(file)->sequence, 1u);
}

TEST(Superblock, a_misdirected_copy_does_not_count) {
    auto file = file_of(1);
    for (size_t copy = 1; copy < superblock_copies; ++copy) {
        std::copy(file.begin(), file.begin() + superblock_copy_bytes,
                  file.begin() + static_cast<std::ptrdiff_t>(copy * superblock_stride_bytes));
    }
    EXPECT_EQ(pick_superblock(file).error().code, ErrorCode::corrupt);
}

TEST(Superblock, another_version_is_told) {
    EXPECT_EQ(pick_superblock(file_of(1, 99)).error().code, ErrorCode::data_version_unknown);
}

TEST(Superblock, a_short_or_empty_file_is_corrupt) {
    EXPECT_EQ(pick_superblock({}).error().code, ErrorCode::corrupt);
    auto file = file_of(1);
    file.resize(superblock_stride_bytes);
    EXPECT_EQ(pick_superblock(file).error().code, ErrorCode::corrupt);
}

TEST(Format, only_once_and_never_over_a_wal) {
    MemWorld world;
    EXPECT_EQ(world.open().error().code, ErrorCode::not_found);
    ASSERT_TRUE(world.format().has_value());
    EXPECT_EQ(world.format().error().code, ErrorCode::already_exists);
    ASSERT_TRUE(world.open().has_value());
    world.forget();
    world.disk.remove("superblock", [](const Result<void>&) {});
    world.run();
    EXPECT_EQ(world.open().error().code, ErrorCode::corrupt);
    EXPECT_EQ(world.format().error().code, ErrorCode::corrupt);
}

TEST(Format, a_lost_wal_is_never_a_fresh_start) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    ASSERT_TRUE(world.open().has_value());
    world.forget();
    for (const std::string& path : world.disk.paths()) {
        if (path.starts_with("wal/")) world.disk.remove(path, [](const Result<void>&) {});
    }
    world.run();
    // However often the node is started, what the first start left must not be taken for a log.
    for (int start = 0; start < 3; ++start) {
        EXPECT_EQ(world.open().error().code, ErrorCode::corrupt) << start;
        world.forget();
    }
}

// Once such a node took the log that it could not begin for a lost one, and never started again.
TEST(Format, a_node_that_begins_on_a_full_disk_starts_once_there_is_room) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    world.disk.capacity_bytes = world.disk.used_bytes();
    for (int start = 0; start < 2; ++start) {
        EXPECT_EQ(world.open().error().code, ErrorCode::no_space) << start;
        world.forget();
    }
    world.disk.capacity_bytes = UINT64_MAX;
    EXPECT_TRUE(world.open().has_value());
}

TEST(Format, superblock_is_read_alone) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    Result<Superblock> found = fail(ErrorCode::cancelled);
    read_superblock_file(world.env, [&](const Result<PickedSuperblock>& picked) {
        found = picked.map([](const PickedSuperblock& p) { return p.superblock; });
    });
    world.run();
    ASSERT_TRUE(found.has_value());
    EXPECT_EQ(found->node, NodeId(7));
    EXPECT_EQ(found->format_version, format_version_current);
}

// Earlier versions left these bytes empty, and all their nodes were founders.
TEST(Superblock, a_founder_is_written_as_zero) {
    const auto file = file_of(1);
    EXPECT_EQ(std::count(file.begin() + 68, file.begin() + 72, 0), 4);
    EXPECT_TRUE(pick_superblock(file)->superblock.founder);
}

TEST(Format, a_new_identity_is_whole_or_not_there_whenever_power_fails) {
    bool acknowledged = false;
    for (uint64_t change = 0; !acknowledged; ++change) {
        ASSERT_LT(change, 50u);
        for (uint64_t seed = 0; seed < 10; ++seed) {
            MemWorld world;
            world.identity.node = NodeId{};
            ASSERT_TRUE(world.format().has_value());
            world.disk.crash_at = world.disk.changes + change;
            acknowledged = false;
            NodeStorage::set_identity(world.env, NodeId(9), false,
                                      [&](const Result<void>& done) { acknowledged = done.has_value(); });
            world.run();
            world.forget();
            Prng random(seed);
            world.disk.crash(random);
            const auto opened = world.open();
            ASSERT_TRUE(opened.has_value()) << change << " " << opened.error().to_string();
            const Superblock& found = (*opened)->superblock();
            EXPECT_EQ(found.node, found.founder ? NodeId{} : NodeId(9));
            EXPECT_FALSE(acknowledged && found.founder);
            EXPECT_EQ(found.node_uuid, world.identity.node_uuid);
        }
    }
}

// Runs `action` once the loop has run `turns` tasks.
void after_turns(MemWorld& world, int turns, Callback<void()> action) {
    if (turns == 0) return action();
    world.post(
        [&world, turns, action = std::move(action)]() mutable { after_turns(world, turns - 1, std::move(action)); });
}

TEST(Format, a_scrub_during_a_rewrite_finds_no_damage_and_undoes_nothing) {
    for (int turns = 0; turns < 20; ++turns) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        auto storage = std::move(world.open().value());
        bool intact = false;
        storage->clear_founder([](const Result<void>& done) { EXPECT_TRUE(done); });
        after_turns(world, turns, [&] { storage->scrub_superblock([&](bool found) { intact = found; }); });
        world.run();
        EXPECT_TRUE(intact) << turns;
        storage.reset();
        world.forget();
        EXPECT_FALSE(world.open().value()->superblock().founder) << turns;
    }
}

TEST(Format, two_rewrites_at_once_keep_both_changes) {
    for (int turns = 0; turns < 20; ++turns) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        const auto storage = std::move(world.open().value());
        int written = 0;
        const auto count = [&](const Result<void>& done) { written += done ? 1 : 0; };
        storage->mark_contradicted(GroupId(3), count);
        after_turns(world, turns, [&] { storage->clear_founder(count); });
        world.run();
        EXPECT_EQ(written, 2);
        const auto picked = pick_superblock(world.disk.inode("superblock").bytes).value();
        EXPECT_EQ(picked.contradicted, GroupId(3)) << turns;
        EXPECT_FALSE(picked.superblock.founder) << turns;
    }
}

TEST(Format, the_repair_of_a_truncated_superblock_undoes_no_rewrite) {
    for (int turns = 0; turns < 30; ++turns) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        StopRecorder handler;
        const auto storage = std::move(world.open().value());
        storage->watch_files(handler);
        world.disk.inode("superblock").bytes.resize(2 * superblock_stride_bytes);
        storage->check_files_now();
        after_turns(world, turns, [&] { storage->clear_founder([](const Result<void>& done) { EXPECT_TRUE(done); }); });
        world.run();
        EXPECT_EQ(handler.stopped_by, ErrorCode::ok) << turns;
        const auto picked = pick_superblock(world.disk.inode("superblock").bytes).value();
        EXPECT_FALSE(picked.degraded) << turns;
        EXPECT_FALSE(picked.superblock.founder) << turns;
    }
}

// A founder once erased group 0 on the word of the page cache, and was a founder again after a power loss. The start
// in between is killed as well, at each of its steps.
TEST(Format, a_new_identity_that_a_start_has_seen_outlasts_a_power_loss) {
    for (uint64_t change = 1; change <= 8; ++change) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        ASSERT_TRUE(world.open().has_value());
        world.forget();
        world.disk.crash_at = world.disk.changes + 1;
        NodeStorage::set_identity(world.env, NodeId(7), false, [](const Result<void>&) { ADD_FAILURE(); });
        world.run();
        world.forget();
        world.disk.kill();
        world.disk.crash_at = world.disk.changes + change;
        ASSERT_FALSE(world.open().has_value());
        world.forget();
        world.disk.kill();
        ASSERT_FALSE(world.open().value()->superblock().founder);
        world.forget();
        world.disk.crash_losing_all();
        EXPECT_FALSE(world.open().value()->superblock().founder) << change;
    }
}

TEST(Format, a_full_disk_leaves_the_copies_as_they_are_and_the_node_starts) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    ASSERT_TRUE(world.open().has_value());
    world.forget();
    world.disk.inode("superblock").bytes.resize(superblock_quorum * superblock_stride_bytes);
    world.disk.capacity_bytes = world.disk.used_bytes();
    EXPECT_TRUE(world.open().has_value());
}

TEST(Format, a_start_fails_if_it_cannot_sync_copies_that_differ) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    ASSERT_TRUE(world.open().has_value());
    world.forget();
    world.disk.flip("superblock", 30);
    world.disk.fail_next_sync = true;
    const auto opened = world.open();
    ASSERT_FALSE(opened.has_value());
    EXPECT_EQ(opened.error().code, ErrorCode::io_failed);
}

TEST(Format, a_start_mends_the_copies_whenever_power_fails) {
    bool started = false;
    for (uint64_t change = 1; !started; ++change) {
        ASSERT_LT(change, 50u);
        for (uint64_t seed = 0; seed < 10; ++seed) {
            MemWorld world;
            ASSERT_TRUE(world.format().has_value());
            ASSERT_TRUE(world.open().has_value());
            world.forget();
            for (size_t copy = superblock_quorum; copy < superblock_copies; ++copy) {
                world.disk.flip("superblock", copy * superblock_stride_bytes + 30);
            }
            world.disk.crash_at = world.disk.changes + change;
            started = world.open().has_value();
            world.forget();
            Prng random(seed);
            world.disk.crash(random);
            const auto picked = pick_superblock(world.disk.inode("superblock").bytes);
            ASSERT_TRUE(picked.has_value()) << change << " " << seed;
            EXPECT_FALSE(started && picked->degraded);
        }
    }
}

TEST(Format, a_new_identity_does_not_forget_that_the_wal_began) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    ASSERT_TRUE(world.open().has_value());
    world.forget();
    NodeStorage::set_identity(world.env, NodeId(7), false, [](const Result<void>& done) { EXPECT_TRUE(done); });
    for (const std::string& path : world.disk.paths()) {
        if (path.starts_with("wal/")) world.disk.remove(path, [](const Result<void>&) {});
    }
    world.run();
    EXPECT_EQ(world.open().error().code, ErrorCode::corrupt);
}

}  // namespace
}  // namespace quern::test
