// Tests what happens to log segments that are not needed any more.
#include "system/storage/wal/segment_set.h"

#include <gtest/gtest.h>

#include "system/storage/bytes.h"
#include "tests/unit/storage/mem_world.h"

namespace quern::test {
namespace {

using namespace storage;

constexpr uint64_t segment_size = 1 << 20;

struct Segments : ::testing::Test, SegmentSet::Listener {
    MemWorld world;
    SegmentSet segments{world.env, segment_size, 2, *this};

    void on_spare(Result<void> made) override { EXPECT_TRUE(made.has_value()); }
    void SetUp() override {
        segments.fill_reserve();
        world.run();
    }
    // Fills the next spare segment.
    void use_next() {
        ASSERT_TRUE(segments.has_spare());
        segments.promote_spare(segment_size);
        segments.current().file->write_at_durable(0, Buffer::copy_of(std::string(segment_size, 'x')),
                                                  [](const Result<void>&) {});
        world.run();
    }
    Buffer content(File& file) {
        Buffer read;
        file.read_at(0, segment_size, [&](Result<Buffer> bytes) { read = std::move(*bytes); });
        world.run();
        return read;
    }
};

TEST_F(Segments, are_filled_with_zeros_and_used_again) {
    for (int i = 0; i < 3; ++i) use_next();
    const uint64_t created = world.disk.created;
    for (int i = 0; i < 20; ++i) {
        segments.remove_below(segments.current().number);
        world.run();
        use_next();
        EXPECT_TRUE(all_zero(content(*segments.next_spare().file).span()));
    }
    EXPECT_EQ(world.disk.created, created);
    EXPECT_LE(world.disk.paths().size(), 6u);
}

TEST_F(Segments, that_somebody_reads_keep_their_bytes) {
    for (int i = 0; i < 3; ++i) use_next();
    const std::shared_ptr<File> read = segments.file_of(segments.oldest_number());
    segments.remove_below(segments.current().number);
    for (int i = 0; i < 5; ++i) use_next();
    EXPECT_EQ(content(*read).text(), std::string(segment_size, 'x'));
}

TEST_F(Segments, give_their_room_back_when_it_is_scarce) {
    for (int i = 0; i < 5; ++i) use_next();
    segments.remove_below(segments.current().number);
    world.run();
    EXPECT_EQ(world.disk.used_bytes(), 5 * segment_size);  // one in use, two spares, two that wait
    segments.keep_old(false);
    world.run();
    EXPECT_EQ(world.disk.used_bytes(), 3 * segment_size);
    use_next();
    segments.remove_below(segments.current().number);
    world.run();
    EXPECT_EQ(world.disk.used_bytes(), 3 * segment_size);
}

TEST_F(Segments, that_are_distrusted_spares_keep_their_space_and_become_blank) {
    use_next();
    const uint64_t created = world.disk.created;
    world.disk.inode(segment_path(segments.next_spare().number)).bytes.assign(segment_size + 1, 'x');
    segments.distrust_files();
    world.run();
    EXPECT_EQ(world.disk.created, created);
    EXPECT_EQ(world.disk.used_bytes(), 3 * segment_size);
    ASSERT_EQ(segments.spare_count(), 2U);
    EXPECT_TRUE(all_zero(content(*segments.next_spare().file).span()));
}

}  // namespace
}  // namespace quern::test
