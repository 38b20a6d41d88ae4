// Cuts the power at every single change of the disk, and at random ones. Everything that was acknowledged must be
// there, and nothing else except submitted writes.
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include "tests/unit/storage/log_model.h"

namespace quern::test {
namespace {

using namespace storage;

std::vector<uint64_t> draws_of(uint64_t seed, size_t count) {
    Prng random(seed);
    std::vector<uint64_t> draws;
    for (size_t i = 0; i < count; ++i) draws.push_back(random.next());
    return draws;
}

TEST(Crash, after_each_disk_operation_recovery_finds_what_was_acknowledged) {
    const auto draws = draws_of(7, 90);
    LoggedRun whole(1);
    whole.run(draws, 3);
    const uint64_t changes = whole.world.disk.changes;
    ASSERT_EQ(whole.acknowledged(), draws.size());
    ASSERT_EQ(whole.crash_and_check(0), "");
    for (uint64_t at = 1; at <= changes; ++at) {
        LoggedRun run(at);
        run.world.disk.crash_at = at;
        run.run(draws, 3);
        ASSERT_EQ(run.crash_and_check(static_cast<int>(at % 3)), "") << "crash at change " << at;
    }
}

// Returns what a start shows of the only group, and checks that a power loss afterwards leaves it as it was.
RecoveredGroup shown_for_good(MemWorld& world, const std::string& expected) {
    auto node = *world.open();
    EXPECT_EQ(text_of(node->take_recovered().at(0)), expected);
    node.reset();
    world.forget();
    world.disk.crash_losing_all();
    node = *world.open();
    RecoveredGroup group = std::move(node->take_recovered().at(0));
    EXPECT_EQ(text_of(group), expected);
    return group;
}

// A node acts on what recovery shows, so that must survive a power loss. But a killed process may never have synced
// it, or a failed sync may have left clean pages that are not on disk.
TEST(Crash, what_recovery_shows_is_durable) {
    for (const bool sync_fails : {false, true}) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        auto node = *world.open();
        ASSERT_TRUE(world.commit(*node, {create_group(1), entries(1, 1, 1, {"a"})}).has_value());
        world.disk.fail_next_sync = sync_fails;
        if (!sync_fails) world.disk.crash_at = world.disk.changes + 1;
        const GroupChange change = entries(1, 2, 1, {"b"});
        EXPECT_FALSE(world.commit(*node, {change, hard_state(1, 5, 6)}).has_value());
        node.reset();
        world.forget();
        world.disk.kill();
        if (sync_fails) world.disk.inode("wal/0000000001.seg").dirty.clear();
        const RecoveredGroup group = shown_for_good(world, "1@1:a 2@1:b");
        EXPECT_EQ(group.voted_for, NodeId(6));
        EXPECT_EQ(group.faulty_from, LogIndex(0));
    }
}

// The same for a batch that begins a segment.
TEST(Crash, what_recovery_shows_of_a_new_segment_is_durable) {
    MemWorld world;
    ASSERT_TRUE(world.format().has_value());
    auto node = *world.open();
    ASSERT_TRUE(world.commit(*node, {create_group(1), entries(1, 1, 1, {std::string(40'000, 'a')})}).has_value());
    world.disk.fail_next_sync = true;
    EXPECT_FALSE(world.commit(*node, {entries(1, 2, 1, {std::string(30'000, 'b')}), hard_state(1, 5, 6)}).has_value());
    node.reset();
    world.forget();
    world.disk.kill();
    world.disk.inode("wal/0000000002.seg").dirty.clear();
    const RecoveredGroup group = shown_for_good(world, "1@1: 2@1:");  // too large to be kept in memory
    EXPECT_EQ(group.voted_for, NodeId(6));
    EXPECT_EQ(group.faulty_from, LogIndex(0));
}

// The same if the start before was killed, too, and this one has no room for a segment of its own.
TEST(Crash, what_recovery_shows_on_a_full_disk_is_durable) {
    bool started = false;
    for (uint64_t change = 1; !started; ++change) {
        ASSERT_LT(change, 50u);
        SCOPED_TRACE(change);
        MemWorld world;
        world.options.reserve_segments = 0;
        ASSERT_TRUE(world.format().has_value());
        auto node = *world.open();
        ASSERT_TRUE(world.commit(*node, {create_group(1), entries(1, 1, 1, {"a"})}).has_value());
        world.disk.crash_at = world.disk.changes + 1;
        EXPECT_FALSE(world.commit(*node, {entries(1, 2, 1, {"b"})}).has_value());
        node.reset();
        world.forget();
        world.disk.kill();
        world.disk.crash_at = world.disk.changes + change;
        started = world.open().has_value();
        world.forget();
        world.disk.kill();
        world.disk.capacity_bytes = 0;
        shown_for_good(world, "1@1:a 2@1:b");
    }
}

// Seed 19919 of a campaign: a bit had flipped in the free space behind the last batch, or in the batch itself. The
// node took that for proof that the batch was on disk and acknowledged its entries. A power loss then removed them.
TEST(Crash, what_recovery_shows_is_durable_though_bits_have_rotted) {
    for (const bool in_an_entry : {false, true}) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        auto node = *world.open();
        ASSERT_TRUE(world.commit(*node, {create_group(1), entries(1, 1, 1, {"a"})}).has_value());
        world.disk.crash_at = world.disk.changes + 1;
        EXPECT_FALSE(world.commit(*node, {entries(1, 2, 1, {"b", "rots"})}).has_value());
        node.reset();
        world.forget();
        world.disk.kill();
        const std::string path = "wal/0000000001.seg";
        const std::vector<uint8_t>& bytes = world.disk.inode(path).bytes;
        const std::string_view rots = "rots";
        const auto at = std::search(bytes.begin(), bytes.end(), rots.begin(), rots.end());
        ASSERT_NE(at, bytes.end());
        world.disk.flip(path, in_an_entry ? static_cast<uint64_t>(at - bytes.begin()) : bytes.size() - 100);
        const RecoveredGroup group = shown_for_good(world, in_an_entry ? "1@1:a 2@1:b" : "1@1:a 2@1:b 3@1:rots");
        EXPECT_EQ(group.faulty_from, LogIndex(in_an_entry ? 3 : 0));
    }
}

// Returns a log with so many large entries, each in a segment of its own.
std::unique_ptr<NodeStorage> long_log(MemWorld& world, uint64_t count) {
    EXPECT_TRUE(world.format().has_value());
    auto node = *world.open();
    EXPECT_TRUE(world.commit(*node, {create_group(1)}).has_value());
    for (uint64_t i = 1; i <= count; ++i) {
        EXPECT_TRUE(world.commit(*node, {entries(1, i, 1, {std::string(20'000, 'a')})}).has_value());
    }
    return node;
}

// If power fails while segments are removed, any subset of the removals may be in effect.
TEST(Crash, segments_given_up_come_back_without_a_gap) {
    for (uint64_t seed = 0; seed < 30; ++seed) {
        MemWorld world;
        auto node = long_log(world, 30);
        ASSERT_TRUE(world.commit(*node, {snapshot_at(1, 29)}).has_value());
        world.disk.crash_at = world.disk.changes + 1 + seed / 2;
        world.run();
        node.reset();
        world.forget();
        Prng random(seed);
        world.disk.crash(random);
        world.findings.clear();
        auto again = world.open();
        ASSERT_TRUE(again.has_value()) << again.error().to_string();
        EXPECT_EQ(world.findings, std::vector<std::string>()) << "seed " << seed;
        EXPECT_EQ((*again)->take_recovered().at(0).entries.size(), 1u);
    }
}

// A segment is filled with zeros for its next use only when a power loss can no longer bring its old name back.
TEST(Crash, segments_used_again_were_given_up_for_good) {
    for (uint64_t seed = 0; seed < 150; ++seed) {
        MemWorld world;
        uint64_t last = 9;
        auto node = long_log(world, last);
        world.disk.crash_at = world.disk.changes + 1 + seed / 5;
        bool durable = world.commit(*node, {snapshot_at(1, 6)}).has_value();
        while (durable) {
            durable = world.commit(*node, {entries(1, last + 1, 1, {std::string(20'000, 'b')})}).has_value();
            if (durable) ++last;
        }
        node.reset();
        world.forget();
        Prng random(seed);
        world.disk.crash(random);
        world.findings.clear();
        auto again = world.open();
        ASSERT_TRUE(again.has_value()) << "seed " << seed << ": " << again.error().to_string();
        for (const std::string& finding : world.findings)
            EXPECT_TRUE(finding.ends_with("torn tail and was dropped")) << "seed " << seed << ": " << finding;
        const auto group = (*again)->take_recovered().at(0);
        EXPECT_EQ(group.faulty_from, LogIndex()) << "seed " << seed;
        EXPECT_GE(group.entries.back().index.value, last) << "seed " << seed;
    }
}

TEST(Crash, a_segment_that_grew_keeps_its_size) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        MemWorld world;
        ASSERT_TRUE(world.format().has_value());
        auto node = *world.open();
        const std::string larger(world.options.segment_bytes + 5'000, 'a');
        ASSERT_TRUE(world.commit(*node, {create_group(1)}).has_value());
        ASSERT_TRUE(world.commit(*node, {entries(1, 1, 1, {larger})}).has_value());
        node.reset();
        world.forget();
        Prng random(seed);
        world.disk.crash(random);
        auto again = world.open();
        ASSERT_TRUE(again.has_value()) << again.error().to_string();
        EXPECT_EQ((*again)->take_recovered().at(0).entries.size(), 1u);
    }
}

TEST(Crash, again_and_again_under_random_writes) {
    EXPECT_TRUE(rc::check([](uint64_t seed) {
        LoggedRun run(seed);
        Prng random(seed);
        const uint64_t lives = *rc::gen::inRange<uint64_t>(1, 8);
        for (uint64_t life = 0; life < lives; ++life) {
            run.world.disk.crash_at = run.world.disk.changes + 1 + random.below(60);
            run.run(draws_of(random.next(), random.below(25)), 1 + random.below(5));
            const std::string wrong = run.crash_and_check(static_cast<int>(random.below(3)));
            if (!wrong.empty()) RC_FAIL(wrong);
        }
    }));
}

}  // namespace
}  // namespace quern::test
