// A stored body cannot be read. Its segment may have the only copy, and a copy from a peer has to last.
#include "tests/unit/storage/hundred_bodies.h"

namespace quern::test {
namespace {

using namespace storage;

// A move may erase the peer's copy as soon as this replica lacks nothing. And the footer of the damaged segment once
// won at the next start, which threw the good copy away. No further read or write of that segment may be needed.
TEST(BodyRepair, a_repair_is_durable_when_the_body_is_no_longer_missing) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        HundredBodies node;
        const bool sealed = seed % 2 == 0;  // else the segment fills after the repair
        for (uint64_t i = 1; i <= (sealed ? node.count : 4); ++i) node.store(i);
        ASSERT_TRUE(node.sync());
        node.world.disk.flip(node.first_file(), body_header_bytes + body_record_header_bytes);
        node.forget_log(sealed ? node.count : 4);
        ASSERT_FALSE(node.can_read(1));
        ASSERT_TRUE(node.lacks_bodies());
        for (uint64_t block = 0; block < 32 && sealed; ++block)
            node.world.disk.unreadable.emplace(node.first_file(), block);
        node.store(1);
        node.world.disk.unreadable.clear();
        ASSERT_FALSE(node.lacks_bodies());
        for (uint64_t i = 5; i <= node.count && !sealed; ++i) node.store(i);
        if (!sealed) node.take_snapshot();
        node.lose_power(seed);
        for (uint64_t i = 1; i <= node.count; ++i) ASSERT_TRUE(node.can_read(i)) << "seed " << seed << ", body " << i;
    }
}

// With one replica there is no other copy, so the segment has to stay.
TEST(BodyRepair, a_body_that_could_not_be_read_once_is_back_after_a_restart) {
    HundredBodies node;
    for (uint64_t i = 1; i <= node.count; ++i) node.store(i);
    node.take_snapshot();
    node.world.disk.unreadable = {{node.first_file(), 0}};
    ASSERT_FALSE(node.can_read(1));
    for (uint64_t i = 3; i <= node.count; ++i) node.drop(i);
    node.world.run_for(Duration::seconds(1));
    node.drop(2);
    node.world.run_for(Duration::seconds(1));
    node.restart();
    EXPECT_TRUE(node.can_read(1));
}

TEST(BodyRepair, a_segment_with_an_unreadable_body_goes_when_that_is_dropped_or_repaired) {
    for (const std::string end : {"dropped", "repaired", "not retained"}) {
        HundredBodies node;
        node.take_snapshot();
        const std::string first = node.first_file();
        node.world.disk.unreadable = {{first, 0}};
        ASSERT_FALSE(node.can_read(1));
        for (uint64_t i = 2; i <= node.count; ++i) node.drop(i);
        node.world.run();
        ASSERT_TRUE(node.world.disk.exists(first)) << end;
        end == "dropped" ? node.drop(1) : end == "repaired" ? node.store(1) : node.retain({});
        node.world.run();
        EXPECT_FALSE(node.world.disk.exists(first)) << end;
    }
}

TEST(BodyRepair, a_start_keeps_a_segment_that_it_cannot_read_while_bodies_are_missing) {
    HundredBodies node;
    node.store(1);
    ASSERT_TRUE(node.sync());
    node.forget_log(1);
    const std::string first = node.first_file();
    node.world.disk.unreadable = {{first, 0}};
    node.restart();
    node.retain({1});
    ASSERT_TRUE(node.lacks_bodies());
    node.world.disk.unreadable.clear();
    node.restart();
    EXPECT_TRUE(node.can_read(1));

    node.world.disk.unreadable = {{first, 0}};
    node.restart();
    node.retain({});
    EXPECT_FALSE(node.world.disk.exists(first));
}

TEST(BodyRepair, a_body_is_missing_until_its_repair_is_durable_whenever_power_fails) {
    bool ended = false;
    for (uint64_t change = 1; !ended; ++change) {
        ASSERT_LT(change, 20u);
        for (uint64_t seed = 0; seed < 4; ++seed) {
            HundredBodies node;
            node.keep_only_in_segments(20);
            node.damage(1);
            ASSERT_FALSE(node.can_read(1));
            node.world.disk.crash_at = node.world.disk.changes + change;
            node.store(1);
            ended = !node.world.disk.crashed;
            const bool lacked = node.lacks_bodies();
            ASSERT_FALSE(ended && lacked);
            node.lose_power(seed);
            ASSERT_TRUE(lacked || node.can_read(1)) << "change " << change << ", seed " << seed;
        }
    }
}

TEST(BodyRepair, a_body_stays_missing_if_the_sync_of_its_repair_fails) {
    HundredBodies node;
    node.keep_only_in_segments(20);
    node.damage(1);
    ASSERT_FALSE(node.can_read(1));
    node.world.disk.fail_next_sync = true;
    node.store(1);
    EXPECT_TRUE(node.lacks_bodies());
}

TEST(BodyRepair, a_repair_lasts_while_an_earlier_segment_waits_for_its_own) {
    HundredBodies node;
    node.keep_only_in_segments(40);
    for (const uint64_t index : {1u, 20u}) {
        node.damage(index);
        ASSERT_FALSE(node.can_read(index));
    }
    node.store(20);
    node.lose_power(1);
    EXPECT_TRUE(node.can_read(20));
}

TEST(BodyRepair, a_removed_segment_that_comes_back_does_not_undo_a_repair) {
    for (uint64_t seed = 0; seed < 10; ++seed) {
        HundredBodies node;
        node.keep_only_in_segments(20);
        const std::string first = node.first_file();
        node.damage(1);
        for (uint64_t i = 2; i <= 15; ++i) node.drop(i);
        ASSERT_TRUE(node.sync());
        ASSERT_TRUE(node.world.disk.exists(first));
        ASSERT_FALSE(node.can_read(1));
        node.store(1);
        ASSERT_FALSE(node.world.disk.exists(first));
        ASSERT_FALSE(node.lacks_bodies());
        node.lose_power(seed);
        ASSERT_TRUE(node.can_read(1)) << "seed " << seed;
    }
}

TEST(BodyRepair, a_copy_of_another_size_does_not_replace_a_body) {
    HundredBodies node;
    node.keep_only_in_segments(1);
    node.store_with_another_size(1);
    node.restart();
    EXPECT_TRUE(node.can_read(1));
}

}  // namespace
}  // namespace quern::test
