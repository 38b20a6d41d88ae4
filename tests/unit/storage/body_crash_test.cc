// Cuts the power while bodies are on their way into a segment. What the node still has of them elsewhere must not go
// on the word of such a segment.
#include "tests/unit/storage/hundred_bodies.h"

namespace quern::test {
namespace {

// A start believes a footer without reading the records. The footer once reached the disk before them, and the next
// snapshot took them for carried over.
TEST(BodyCrash, a_footer_names_only_records_that_are_durable) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        HundredBodies node;
        for (uint64_t i = 1; i <= node.count; ++i) node.store(i);
        node.lose_power(seed);
        node.take_snapshot();
        for (uint64_t i = 1; i <= node.count; ++i) ASSERT_TRUE(node.can_read(i)) << "seed " << seed << ", body " << i;
    }
}

TEST(BodyCrash, a_rewrite_that_the_full_disk_ends_keeps_what_it_has_moved) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        HundredBodies node;
        node.take_snapshot();
        node.world.run_for(Duration::seconds(2));
        const uint64_t used = node.world.disk.used_bytes();
        node.world.disk.capacity_bytes = used + 1'500;  // room for one body
        for (uint64_t i = 2; i < node.count; ++i) node.drop(i);
        node.world.run();
        ASSERT_GT(node.world.disk.used_bytes(), used) << "the first body has moved";
        node.drop(node.count);
        node.world.run();
        ASSERT_LT(node.world.disk.used_bytes(), used) << "the old segment has gone";
        node.world.disk.capacity_bytes = UINT64_MAX;
        node.lose_power(seed);
        ASSERT_TRUE(node.can_read(1)) << "seed " << seed;
    }
}

// A rewrite removes its source on the word of such a sync.
TEST(BodyCrash, after_a_failed_sync_none_succeeds_and_no_segment_goes) {
    HundredBodies node;
    for (uint64_t i = 1; i <= node.count; ++i) node.store(i);
    const std::string first = node.first_file();
    ASSERT_TRUE(node.sync());
    node.drop(node.count);
    node.store(node.count);
    node.world.disk.fail_next_sync = true;
    ASSERT_FALSE(node.sync());
    EXPECT_FALSE(node.sync());
    for (uint64_t i = 1; i <= node.count; ++i) node.drop(i);
    node.world.run();
    EXPECT_TRUE(node.world.disk.exists(first));
}

// It may have left whole records, which the next start would find.
TEST(BodyCrash, what_a_write_to_a_full_disk_has_left_is_synced) {
    HundredBodies node;
    node.store(1);
    ASSERT_TRUE(node.sync());
    node.world.disk.capacity_bytes = node.world.disk.used_bytes();
    node.store(2);
    const uint64_t changes = node.world.disk.changes;
    ASSERT_TRUE(node.sync());
    EXPECT_EQ(node.world.disk.changes, changes + 1);
}

// Seed 17386: a node was killed while it repaired a body. The next process no longer missed it, and synced nothing.
TEST(BodyCrash, what_a_start_finds_is_durable) {
    for (uint64_t seed = 0; seed < 10; ++seed) {
        HundredBodies node;
        node.forget_log(1);
        node.store(1);
        node.restart();
        ASSERT_TRUE(node.can_read(1));
        node.lose_power(seed);
        ASSERT_TRUE(node.can_read(1)) << "seed " << seed;
    }
}

// The start finds two copies of the body, and the newer one may be in the page cache alone.
TEST(BodyCrash, a_kill_during_a_rewrite_and_then_a_power_loss_take_no_body) {
    for (uint64_t seed = 0; seed < 60; ++seed) {
        HundredBodies node;
        node.take_snapshot();
        node.world.run_for(Duration::seconds(2));
        node.world.disk.crash_at = node.world.disk.changes + seed % 6;
        for (uint64_t i = 2; i <= node.count; ++i) node.drop(i);
        node.world.run();
        node.restart();
        node.retain({1});
        node.lose_power(seed);
        ASSERT_TRUE(node.can_read(1)) << "seed " << seed;
    }
}

TEST(BodyCrash, a_failed_sync_before_a_footer_is_final) {
    HundredBodies node;
    node.world.disk.fail_next_sync = true;
    for (uint64_t i = 1; i <= 20; ++i) node.store(i);
    ASSERT_FALSE(node.world.disk.fail_next_sync) << "the first segment is full";
    EXPECT_FALSE(node.sync());
}

TEST(BodyCrash, all_bodies_may_be_dropped_at_each_step_of_a_seal) {
    for (int turns = 0; turns < 10; ++turns) {
        HundredBodies node;
        for (uint64_t i = 1; i <= 15; ++i) node.store(i);  // the next one does not fit
        node.after_turns(turns, [&] { node.drop_all(); });
        node.store(16);
        EXPECT_TRUE(node.sync()) << turns;
    }
}

TEST(BodyCrash, a_segment_goes_whenever_its_last_body_dies_in_a_rewrite_on_a_full_disk) {
    for (int turns = 0; turns < 40; ++turns) {
        HundredBodies node;
        node.take_snapshot();
        node.world.run_for(Duration::seconds(2));
        const std::string first = node.first_file();
        node.world.disk.capacity_bytes = node.world.disk.used_bytes() + 1'500;  // room for one body
        for (uint64_t i = 2; i < node.count; ++i) node.drop(i);
        node.after_turns(turns, [&] { node.drop(node.count); });
        node.world.run();
        ASSERT_FALSE(node.world.disk.exists(first)) << turns;
    }
}

TEST(BodyCrash, a_rewrite_that_the_full_disk_ended_is_tried_again_when_more_has_died) {
    HundredBodies node;
    node.take_snapshot();
    node.world.run_for(Duration::seconds(2));
    const std::string first = node.first_file();
    node.world.disk.capacity_bytes = node.world.disk.used_bytes();
    for (uint64_t i = 3; i <= node.count; ++i) node.drop(i);
    node.world.run();
    ASSERT_TRUE(node.world.disk.exists(first));
    node.world.disk.capacity_bytes = UINT64_MAX;
    node.drop(2);
    node.world.run();
    EXPECT_FALSE(node.world.disk.exists(first));
    EXPECT_TRUE(node.can_read(1));
}

}  // namespace
}  // namespace quern::test
