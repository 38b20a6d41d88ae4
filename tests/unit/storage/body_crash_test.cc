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
        EXPECT_TRUE(world.commit(*node_, {snapshot_at(1, count)}));
    }
    void lose_power(uint64_t seed) {
        node_.reset();
        world.forget();
        Prng random(seed);
        world.disk.crash(random);
        world.options.payload_cache_bytes = 0;
        node_ = world.open().value();
    }
    bool can_read(uint64_t index) {
        bool good = false;
        node_->read_bodies(GroupId(1), {ref(index)}, UserId{}, [&](std::vector<Result<Buffer>> read) {
            good = read.at(0) && read[0]->text() == content(index);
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

}  // namespace
}  // namespace quern::test
