#include <gtest/gtest.h>

#include "system/replica/group/local_snapshot.h"

#include "system/base/limits.h"

namespace quern::replica {
namespace {

using namespace std::string_literals;

TEST(SnapshotHeader, keeps_its_layout_with_and_without_earlier_terms) {
    const std::string plain = "\x09\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0\x01\x01\0\0\x07\0\0\0"s;
    const std::string with_a_term = plain + "\x01\0\0\0\0\0\0\0\x05\0\0\0\0\0\0\0\x02\0\0\0\0\0\0\0"s;
    raft::SnapshotMeta meta{LogIndex(9), Term(3), {{NodeId(7)}, {}, {}}};
    EXPECT_EQ(encode_snapshot_header(meta).text(), plain);
    EXPECT_TRUE(decode_snapshot_header(Buffer::copy_of(plain))->earlier_terms.empty());
    meta.earlier_terms = {{Term(2), LogIndex(5)}};
    EXPECT_EQ(encode_snapshot_header(meta).text(), with_a_term);
    EXPECT_EQ(decode_snapshot_header(Buffer::copy_of(with_a_term))->earlier_terms, meta.earlier_terms);
    EXPECT_FALSE(decode_snapshot_header(Buffer::copy_of(plain + "x")));
}

TEST(SnapshotHeader, has_a_bounded_number_of_earlier_terms) {
    raft::SnapshotMeta meta{LogIndex(9), Term(3), {{NodeId(7)}, {}, {}}};
    meta.earlier_terms.resize(limits::earlier_terms_max);
    EXPECT_TRUE(decode_snapshot_header(encode_snapshot_header(meta)));
    meta.earlier_terms.emplace_back();
    EXPECT_FALSE(decode_snapshot_header(encode_snapshot_header(meta)));
}

}  // namespace
}  // namespace quern::replica
