// Tests what a backlog in body segments costs: how often the disk is read and synced, and what is rewritten.
#include <gtest/gtest.h>

#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

struct StoredBacklog : ::testing::Test {
    static constexpr uint32_t size_bytes = 1000;
    static constexpr uint64_t per_segment = 1000;
    static constexpr uint64_t count = 3 * per_segment;

    MemWorld world;
    std::unique_ptr<NodeStorage> node;

    void SetUp() override {
        world.options.body_segment_bytes = body_header_bytes + per_segment * body_record_bytes(size_bytes);
        ASSERT_TRUE(world.format());
        node = world.open().value();
        ASSERT_TRUE(world.commit(*node, {create_group(1)}));
        for (uint64_t i = 0; i < count; ++i) {
            node->store_body(GroupId(1), ref(i), Buffer::copy_of(content(i)), [](const Result<void>&) {});
        }
        world.run();
        world.disk.reads = std::make_shared<ReadCount>();
    }
    static BodyRef ref(uint64_t number) { return {LogIndex(number + 1), 0, size_bytes}; }
    static std::string content(uint64_t number) {
        std::string text = std::to_string(number);
        text.resize(size_bytes, '.');
        return text;
    }
    // Reads every `stride`th body of [from, to), and returns the numbers of those that were corrupt.
    std::vector<uint64_t> read(uint64_t from, uint64_t to, uint64_t stride = 1) {
        std::vector<BodyRef> bodies;
        for (uint64_t i = from; i < to; i += stride) bodies.push_back(ref(i));
        std::vector<Result<Buffer>> found;
        node->read_bodies(GroupId(1), bodies, UserId(1),
                          [&](std::vector<Result<Buffer>> all) { found = std::move(all); });
        world.run();
        EXPECT_EQ(found.size(), bodies.size());
        std::vector<uint64_t> corrupt;
        for (size_t i = 0; i < found.size(); ++i) {
            const uint64_t number = from + i * stride;
            if (found[i]) {
                EXPECT_EQ(found[i]->text(), content(number));
            } else {
                EXPECT_EQ(found[i].error().code, ErrorCode::corrupt);
                corrupt.push_back(number);
            }
        }
        return corrupt;
    }
    // Drops the bodies of [from, to), `rate` in each second.
    void drain(uint64_t from, uint64_t to, uint64_t rate) {
        for (uint64_t i = from; i < to; ++i) {
            node->drop_body(GroupId(1), ref(i));
            if ((i - from + 1) % rate == 0) world.run_for(Duration::seconds(1));
        }
    }
    uint64_t rewrites() { return world.metrics.counter("body_segments_rewritten_total").value; }
    const ReadCount& reads() const { return *world.disk.reads; }
};

// A write of the WAL would wait behind one large sync.
TEST_F(StoredBacklog, a_long_run_of_appends_is_synced_along_the_way) {
    world.tuning.unsynced_bytes_max = 10 * body_record_bytes(size_bytes);
    for (uint64_t i = count; i < count + 100; ++i) {
        node->store_body(GroupId(1), ref(i), Buffer::copy_of(content(i)), [](const Result<void>&) {});
    }
    world.run();
    node.reset();
    world.forget();
    world.disk.crash_losing_all();
    node = world.open().value();
    EXPECT_TRUE(node->stores_body(GroupId(1), ref(count + 89)));
    EXPECT_FALSE(node->stores_body(GroupId(1), ref(count + 99)));
}

TEST_F(StoredBacklog, neighbours_share_reads_also_across_the_end_of_a_segment) {
    EXPECT_TRUE(read(500, 1500).empty());
    EXPECT_EQ(reads().calls, 8u);
    EXPECT_LE(reads().total, 1000 * body_record_bytes(size_bytes));
}

TEST_F(StoredBacklog, scattered_bodies_do_not_read_what_lies_between_them) {
    for (const uint64_t stride : {2u, 3u, 4u, 10u}) {
        world.disk.reads = std::make_shared<ReadCount>();
        EXPECT_TRUE(read(0, 100 * stride, stride).empty());
        EXPECT_LE(reads().total, 200 * body_record_bytes(size_bytes)) << stride;
    }
}

TEST_F(StoredBacklog, damage_in_a_shared_read_costs_only_the_damaged_bodies) {
    const std::string first = body_path(GroupId(1), 1);
    world.disk.flip(first, body_header_bytes + 200 * body_record_bytes(size_bytes) + 500);
    world.disk.unreadable = {{first, 1}};
    EXPECT_EQ(read(0, 300), (std::vector<uint64_t>{3, 4, 5, 6, 7, 200}));
    EXPECT_EQ(node->missing_bodies(GroupId(1)).size(), 6u);
}

TEST_F(StoredBacklog, a_segment_that_was_cut_short_gives_the_bodies_that_are_left) {
    world.disk.inode(body_path(GroupId(1), 1)).bytes.resize(body_header_bytes + 2 * body_record_bytes(size_bytes) + 9);
    EXPECT_EQ(read(0, 5), (std::vector<uint64_t>{2, 3, 4}));
}

TEST_F(StoredBacklog, is_drained_without_a_rewrite) {
    drain(0, count, 50);
    EXPECT_EQ(rewrites(), 0u);
    EXPECT_EQ(reads().total, 0u);
    EXPECT_EQ(node->body_file_bytes(), 0u);
}

TEST_F(StoredBacklog, is_compacted_when_its_consumers_stop) {
    const uint64_t before = node->body_file_bytes();
    drain(0, 800, 50);
    EXPECT_EQ(node->body_file_bytes(), before);
    world.run_for(world.tuning.rewrite_patience);
    EXPECT_EQ(rewrites(), 1u);
    EXPECT_LT(node->body_file_bytes(), before - 700 * size_bytes);
    EXPECT_TRUE(read(800, count).empty());
}

TEST_F(StoredBacklog, is_compacted_although_a_few_bodies_keep_going) {
    drain(0, 550, 50);
    drain(550, 555, 1);
    EXPECT_EQ(rewrites(), 1u);
}

TEST_F(StoredBacklog, is_compacted_without_a_wait_on_a_full_disk) {
    world.disk.capacity_bytes = 10 * world.disk.used_bytes();
    drain(0, 600, 50);
    EXPECT_EQ(rewrites(), 0u);
    node->compact_bodies(true);
    world.run();
    EXPECT_EQ(rewrites(), 1u);
}

// Each write is prepared in one turn of the loop, and indexed in another.
TEST_F(StoredBacklog, of_tiny_bodies_is_carried_over_in_steps_of_about_a_thousand) {
    constexpr uint32_t bodies = 8'000;
    ASSERT_TRUE(world.commit(*node, {create_group(2), entries(2, 1, 1, {std::string(bodies, 'x')})}));
    std::vector<BodyRef> live;
    live.reserve(bodies);
    for (uint32_t i = 0; i < bodies; ++i) live.push_back({LogIndex(1), i, 1});
    bool done = false;
    node->carry_over(GroupId(2), live, [&](const Result<void>& carried) { done = carried.has_value(); });
    EXPECT_TRUE(node->stores_body(GroupId(2), live[0]));
    EXPECT_FALSE(node->stores_body(GroupId(2), live[1'100]));
    world.run();
    EXPECT_TRUE(done && node->stores_body(GroupId(2), live.back()));
}

// Writes of the log wait behind a sync, so it must not cover a whole segment.
TEST_F(StoredBacklog, is_synced_in_small_pieces_while_it_is_carried_over) {
    world.tuning.carry_step_bytes = size_bytes;
    world.tuning.unsynced_bytes_max = size_t{2} * size_bytes;
    std::vector<BodyRef> live;
    ASSERT_TRUE(world.commit(*node, {create_group(2)}));
    for (uint64_t i = 0; i < 50; ++i) {
        ASSERT_TRUE(world.commit(*node, {entries(2, i + 1, 1, {content(i)})}));
        live.push_back(ref(i));
    }
    const std::string path = body_path(GroupId(2), 1);
    bool done = false;
    size_t sectors_peak = 0;
    Callback<void()> look = [&] {
        if (world.disk.exists(path)) sectors_peak = std::max(sectors_peak, world.disk.inode(path).dirty.size());
        if (!done) world.post([&] { look(); });
    };
    node->carry_over(GroupId(2), live, [&](const Result<void>& carried) {
        EXPECT_TRUE(carried);
        done = true;
    });
    look();
    world.run();
    EXPECT_GT(sectors_peak, 0u);
    EXPECT_LE(sectors_peak * 512, 4 * size_bytes);
}

}  // namespace
}  // namespace quern::test
