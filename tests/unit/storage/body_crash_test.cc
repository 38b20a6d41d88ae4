// Cuts the power while bodies are on their way into a segment. What the node still has of them elsewhere must not go
// on the word of such a segment.
#include <gtest/gtest.h>

#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

// A node whose log has a hundred entries with a body each.
class HundredBodies {
public:
    static constexpr uint64_t count = 100;

    HundredBodies() {
        EXPECT_TRUE(world.format());
        node_ = world.open().value();
        EXPECT_TRUE(world.commit(*node_, {create_group(1)}));
        for (uint64_t i = 1; i <= count; ++i) EXPECT_TRUE(world.commit(*node_, {entries(1, i, 1, {content(i)})}));
    }
    void store(uint64_t index) {
        node_->store_body(GroupId(1), ref(index), Buffer::copy_of(content(index)), [](const Result<void>&) {});
        world.run();
    }
    void drop(uint64_t index) { node_->drop_body(GroupId(1), ref(index)); }
    // Carries all bodies over, and lets the log go.
    void take_snapshot() {
        std::vector<BodyRef> live;
        for (uint64_t i = 1; i <= count; ++i) live.push_back(ref(i));
        node_->carry_over(GroupId(1), std::move(live), [](const Result<void>& done) { EXPECT_TRUE(done); });
        world.run();
        forget_log(count);
    }
    void forget_log(uint64_t through) { EXPECT_TRUE(world.commit(*node_, {snapshot_at(1, through)})); }
    void lose_power(uint64_t seed) {
        node_.reset();
        world.forget();
        Prng random(seed);
        world.disk.crash(random);
        world.options.payload_cache_bytes = 0;
        node_ = world.open().value();
    }
    bool sync() {
        bool good = false;
        node_->sync_bodies(GroupId(1), [&](const Result<void>& done) { good = done.has_value(); });
        world.run();
        return good;
    }
    bool lacks_bodies() const { return !node_->missing_bodies(GroupId(1)).empty(); }
    std::string first_file() const {
        const std::vector<std::string> paths = world.disk.paths();
        return *std::ranges::find_if(paths, [](const auto& path) { return path.starts_with("bodies/"); });
    }
    bool can_read(uint64_t index) {
        bool good = false;
        node_->read_bodies(GroupId(1), {ref(index)}, UserId{}, [&](std::vector<Result<Buffer>> read) {
            good = read.at(0) && read[0]->text() == content(index);
            world.disk.unreadable.clear();  // the disk fails one read only
        });
        world.run();
        return good;
    }

    MemWorld world;

private:
    static constexpr uint32_t size_bytes = 1'000;
    static std::string content(uint64_t index) { return std::string(size_bytes, static_cast<char>('a' + index % 26)); }
    static BodyRef ref(uint64_t index) { return {LogIndex(index), 0, size_bytes}; }

    std::unique_ptr<NodeStorage> node_;
};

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

// It may have left whole records, which a start prefers to their later copies.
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

// A move may erase the peer's copy as soon as this replica lacks nothing. And the footer of the damaged segment once
// won at the next start, which threw the good copy away.
TEST(BodyCrash, a_repair_is_durable_when_the_body_is_no_longer_missing) {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        HundredBodies node;
        const bool sealed = seed % 2 == 0;  // else the segment fills after the repair
        for (uint64_t i = 1; i <= (sealed ? node.count : 4); ++i) node.store(i);
        ASSERT_TRUE(node.sync());
        node.world.disk.flip(node.first_file(), body_header_bytes + body_record_header_bytes);
        node.forget_log(sealed ? node.count : 4);
        ASSERT_FALSE(node.can_read(1));
        ASSERT_TRUE(node.lacks_bodies());
        node.store(1);
        ASSERT_FALSE(node.lacks_bodies());
        for (uint64_t i = 5; i <= node.count && !sealed; ++i) node.store(i);
        if (!sealed) node.take_snapshot();
        node.lose_power(seed);
        for (uint64_t i = 1; i <= node.count; ++i) ASSERT_TRUE(node.can_read(i)) << "seed " << seed << ", body " << i;
    }
}

// With one replica there is no other copy, so the segment has to stay.
TEST(BodyCrash, a_body_that_could_not_be_read_once_is_back_after_a_restart) {
    HundredBodies node;
    for (uint64_t i = 1; i <= node.count; ++i) node.store(i);
    node.take_snapshot();
    node.world.disk.unreadable = {{node.first_file(), 0}};
    ASSERT_FALSE(node.can_read(1));
    node.world.run_for(Duration::seconds(1));
    ASSERT_TRUE(node.sync());  // or the power loss might bring a removed segment back
    node.lose_power(1);
    EXPECT_TRUE(node.can_read(1));
}

}  // namespace
}  // namespace quern::test
