// Tests which bodies on a simulated disk count as safe from a power cut (R17).
#include "harness/invariants/durable_bodies.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace quern::harness {
namespace {

// A disk with one unsynced segment that holds one body. Zeros stand where the segment's header should be.
struct SegmentWithoutHeader {
    SegmentWithoutHeader() {
        MutableBuffer bytes(storage::body_header_bytes + storage::body_record_bytes(body.size_bytes));
        std::ranges::fill(bytes.span(), uint8_t{0});
        const std::vector<uint8_t> content(body.size_bytes, 'x');
        storage::encode_body_record(&bytes.span()[storage::body_header_bytes], storage::body_tag(id), body, content);
        BufferChain chain;
        chain.append(std::move(bytes).freeze());
        file->write_done(file->write_begin(0, std::move(chain)));
        platter.directory_synced("bodies", platter.directory_point());
    }
    void sync() const { file->sync_done(file->sync_point()); }

    const storage::BodySegmentId id{{1, 2}, {3, 4}, GroupId(3), 7};
    const BodyRef body{LogIndex(32), 0, 10};
    sim::Platter platter{1, 1, 1'000'000};
    const sim::InodeRef file = platter.open(storage::body_path(id.group, id.number), OpenMode::create_new).value();
};

TEST(DurableBodies, a_synced_body_is_safe_without_the_header_of_its_segment) {
    const SegmentWithoutHeader disk;
    EXPECT_TRUE(DurableBodies(disk.platter, disk.id).safe().empty());
    disk.sync();
    EXPECT_EQ(DurableBodies(disk.platter, disk.id).safe(), std::vector{disk.body});
}

TEST(DurableBodies, a_body_of_another_incarnation_is_not_safe) {
    const SegmentWithoutHeader disk;
    disk.sync();
    storage::BodySegmentId other = disk.id;
    other.incarnation = {5, 6};
    EXPECT_TRUE(DurableBodies(disk.platter, other).safe().empty());
}

}  // namespace
}  // namespace quern::harness
