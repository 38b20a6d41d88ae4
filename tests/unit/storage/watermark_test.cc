// The watermark shows that the WAL has lost its end.
#include "system/storage/superblock.h"
#include "tests/unit/storage/damage_fixture.h"

namespace quern::test {
namespace {

struct LostEnd : Damage {
    void remove(const std::string& path) {
        world.disk.remove(path, [](const Result<void>&) {});
        world.run();
    }
    // Returns once the first batch of the next segment is acknowledged.
    void write_until_roll() {
        const std::string first = segment();
        for (uint64_t index = 1; segment() == first && index < 100; ++index) write(index, index, 100'000);
        ASSERT_NE(segment(), first);
    }
};

TEST_F(LostEnd, a_new_segment_is_missed_even_after_a_power_loss) {
    write_until_roll();
    stop();
    world.disk.crash_losing_all();
    const std::string newest = segment();
    remove(newest);
    EXPECT_NE(world.open().error().detail.find(newest + " is missing"), std::string::npos);
    EXPECT_EQ(restart(), ErrorCode::corrupt) << "the refusal has changed something";
}

TEST_F(LostEnd, a_new_segment_is_missed_even_if_the_watermark_is_damaged) {
    write_until_roll();
    stop();
    remove(segment());
    // The damaged copy of the superblock makes the first start rewrite the whole file.
    for (const size_t at : {size_t{20}, durable_watermark_offset + 20, recent_watermark_offset + 20})
        world.disk.inode("superblock").bytes[at] ^= 1;
    EXPECT_NE(world.open().error().detail.find("may have lost its end"), std::string::npos);
    EXPECT_EQ(restart(), ErrorCode::corrupt);
}

TEST_F(LostEnd, a_damaged_watermark_alone_does_no_harm) {
    write(1, 3);
    stop();
    for (const size_t slot : {durable_watermark_offset, recent_watermark_offset})
        world.disk.inode("superblock").bytes[slot + 20] ^= 1;
    ASSERT_EQ(restart(), ErrorCode::ok);
    EXPECT_EQ(groups.at(0).entries.size(), 3U);
}

TEST_F(LostEnd, an_older_copy_of_the_segment_is_noticed) {
    write(1, 3);
    world.run_for(Duration::milliseconds(100));
    const std::vector<uint8_t> older = world.disk.inode(segment()).bytes;
    write(4, 4);
    stop();
    world.disk.inode(segment()).bytes = older;
    EXPECT_EQ(restart(), ErrorCode::corrupt);
}

TEST_F(LostEnd, a_missing_spare_does_no_harm) {
    write(1, 3);
    const uint64_t newest = std::stoull(segment().substr(4, 10));
    stop();
    remove(segment_path(newest + 1));
    ASSERT_EQ(restart(), ErrorCode::ok);
    EXPECT_EQ(groups.at(0).entries.size(), 3U);
}

TEST_F(LostEnd, a_failed_sync_that_no_write_waits_for_stops_the_node) {
    StopRecorder handler;
    node->watch_files(handler);
    world.disk.fail_next_sync = true;
    node->probe([] {});
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(handler.stopped_by, ErrorCode::io_failed);
}

TEST_F(LostEnd, a_group_has_an_empty_log_before_its_first_write) { EXPECT_EQ(node->log_of(GroupId(77)).term, Term{}); }

TEST_F(LostEnd, the_watermark_keeps_the_groups_that_committed_last) {
    for (uint32_t group = 1; group <= watermark_groups_max + 1; ++group) {
        node->note_committed({GroupId(group), LogIndex(group), Term(4)});
        node->note_committed({GroupId(0), LogIndex(group), Term(4)});
    }
    world.run_for(Duration::seconds(2));
    stop();
    world.disk.crash_losing_all();
    ASSERT_EQ(restart(), ErrorCode::ok);
    EXPECT_EQ(node->committed(GroupId(0)).index, LogIndex(watermark_groups_max + 1));
    EXPECT_EQ(node->committed(GroupId(2)).index, LogIndex{});
    EXPECT_EQ(node->committed(GroupId(3)).index, LogIndex(3));
}

TEST(WatermarkFormat, a_changed_bit_or_another_node_makes_it_void) {
    const Uuid node{3, 4};
    const Buffer bytes = encode_watermark({{9, 2}, {{GroupId(1), LogIndex(7), Term(3)}}}, node).flatten();
    ASSERT_EQ(bytes.size(), watermark_bytes);
    EXPECT_EQ(decode_watermark(bytes.span(), node).value_or(Watermark{}).end.sequence, 9U);
    EXPECT_FALSE(decode_watermark(bytes.span(), {3, 5}));
    for (size_t bit = 0; bit < size_t{52} * 8; ++bit) {
        std::vector<uint8_t> changed(bytes.span().begin(), bytes.span().end());
        changed[bit / 8] ^= static_cast<uint8_t>(1U << bit % 8);
        EXPECT_FALSE(decode_watermark(changed, node)) << bit;
    }
}

}  // namespace
}  // namespace quern::test
