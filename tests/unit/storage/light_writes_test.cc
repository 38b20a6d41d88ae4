// Large payloads must not delay small writes.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "system/base/tuning.h"
#include "system/storage/wal/wal_parse.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

struct LightWrites : ::testing::Test {
    MemWorld world;
    std::unique_ptr<NodeStorage> node;
    std::string done;  // names of writes in the order in which they became durable
    std::map<uint32_t, uint64_t> last;

    void SetUp() override {
        world.options.segment_bytes = 16 << 20;
        ASSERT_TRUE(world.format().has_value());
        auto opened = world.open();
        ASSERT_TRUE(opened.has_value()) << opened.error().to_string();
        node = std::move(*opened);
        for (const uint32_t group : {1, 2}) ASSERT_TRUE(world.commit(*node, {create_group(group)}).has_value());
    }
    void write(char name, uint32_t group, size_t bytes) {
        node->write({entries(group, ++last[group], 1, {std::string(bytes, 'x')})},
                    [this, name](const Result<void>& written) { done += written ? name : '!'; });
    }
    // Writes one per turn, so that some wait at any time.
    void write_light_ones(int count) {
        write('l', 2, 10);
        if (count > 1) world.post([this, count] { write_light_ones(count - 1); });
    }
};

constexpr size_t heavy = 3 << 20;

TEST_F(LightWrites, pass_heavy_ones_of_other_groups) {
    write('A', 1, heavy);
    write('B', 1, heavy);
    write('c', 1, 10);
    write('d', 2, 10);
    world.run();
    EXPECT_EQ(done, "AdBc");
}

TEST_F(LightWrites, are_no_reason_for_heavy_ones_to_wait_for_ever) {
    write('A', 1, heavy);
    write('B', 1, heavy);
    write('C', 1, heavy);
    write_light_ones(100);
    world.run();
    EXPECT_EQ(std::count(done.begin(), done.end(), 'l'), 100);
    EXPECT_LT(done.find('C'), 20u) << done;
}

// For example, after the disk has stalled.
TEST_F(LightWrites, that_have_gathered_do_not_all_leave_at_once) {
    write('A', 1, heavy);
    write('B', 1, heavy);
    for (int i = 0; i < 200; ++i) write('l', 2, 200'000);
    world.run();
    EXPECT_EQ(done.size(), 202u);
    uint64_t largest = 0;
    for (const std::string& path : world.disk.paths()) {
        if (!path.ends_with(".seg")) continue;
        const uint64_t number = std::stoull(path.substr(path.find('/') + 1));
        const ParsedSegment segment = parse_segment(Buffer::copy_of(ByteSpan(world.disk.inode(path).bytes)), number,
                                                    node_tag(world.identity.node_uuid));
        for (const ParsedBatch& batch : segment.batches) largest = std::max(largest, batch.head.batch_bytes);
    }
    EXPECT_GT(largest, heavy);
    EXPECT_LT(largest, 3 * usual_tuning.wal_batch_bytes_target);
}

}  // namespace
}  // namespace quern::test
