// Tests the layout itself: every kind of record can be read back, every flipped bit is noticed, and the bytes never
// change.
#include "system/storage/wal/wal_format.h"
#include "system/storage/wal/wal_groups.h"

#include <gtest/gtest.h>

#include <map>

#include "system/base/checksum.h"
#include "system/storage/wal/batch_builder.h"

namespace quern::test {
namespace {

using namespace storage;

std::vector<Record> all_kinds() {
    return {
        {GroupId(0), SegmentRecord{.segment_bytes = 1 << 26, .spare_bytes = 1 << 25, .node_uuid = {1, 2}}},
        {GroupId(3), CheckpointRecord{.incarnation = {4, 5},
                                      .current_term = Term(6),
                                      .voted_for = NodeId(7),
                                      .snapshot_index = LogIndex(8),
                                      .snapshot_term = Term(9),
                                      .last_index = LogIndex(10),
                                      .last_term = Term(11),
                                      .lowest_cut = LogIndex(12)}},
        {GroupId(0), CreateRecord{.incarnation = {13, 14}}},
        {GroupId(15), RemoveRecord{}},
        {GroupId(0), TruncateRecord{LogIndex(16)}},
        {GroupId(0), SnapshotRecord{.index = LogIndex(17), .term = Term(18), .keep_suffix = true}},
        {GroupId(19), EntryRecord{.index = LogIndex(20),
                                  .term = Term(21),
                                  .entry_kind = 2,
                                  .size_bytes = 5,
                                  .payload_crc = crc32c(as_bytes("hello"))}},
        {GroupId(0), HardStateRecord{Term(22), NodeId(23)}},
    };
}

Batch sample(HeadLedger& ledger) {
    LogCursor cursor{node_tag({1, 2}), 24, 25, 26, 27 * block_bytes};
    return build_batch(cursor, ledger, all_kinds(), {Buffer::copy_of("hello")}, {});
}

TEST(WalFormat, every_record_kind_is_read_back) {
    HeadLedger ledger;
    const Batch batch = sample(ledger);
    const Buffer bytes = batch.bytes.flatten();
    const auto decoded = decode_head(bytes.span());
    ASSERT_TRUE(decoded.has_value());
    const Head& head = decoded->head;
    EXPECT_EQ(head.sequence, 24u);
    EXPECT_EQ(head.previous_hash, 25u);
    EXPECT_EQ(head.segment, 26u);
    EXPECT_EQ(head.offset_bytes, 27 * block_bytes);
    EXPECT_EQ(head.tag, node_tag({1, 2}));
    ASSERT_EQ(head.records.size(), 8u);
    EXPECT_EQ(std::get<SegmentRecord>(head.records[0].fields).segment_bytes, 1u << 26);
    EXPECT_EQ(std::get<SegmentRecord>(head.records[0].fields).spare_bytes, 1u << 25);
    EXPECT_EQ(std::get<CheckpointRecord>(head.records[1].fields).lowest_cut, LogIndex(12));
    EXPECT_EQ(std::get<CheckpointRecord>(head.records[1].fields).voted_for, NodeId(7));
    EXPECT_TRUE(std::get<SnapshotRecord>(head.records[5].fields).keep_suffix);
    const auto& entry = std::get<EntryRecord>(head.records[6].fields);
    EXPECT_EQ(entry.entry_kind, 2);
    EXPECT_EQ(bytes.slice(entry.offset_bytes, entry.size_bytes).text(), "hello");
    EXPECT_EQ(encode_head(head).text(), bytes.slice(0, decoded->bytes).text());
}

// Recovery encodes heads again that it has decoded, and looks for copies with the same hash.
TEST(WalFormat, all_records_of_a_change_are_encoded_again_to_the_same_bytes) {
    GroupChange change;
    change.group = GroupId(3);
    change.snapshot_index = LogIndex(10);
    change.snapshot_term = Term(2);
    change.keep_suffix = true;
    change.has_hard_state = true;
    change.term = Term(4);
    ChangeRecords content;
    append_change(content, change);
    HeadLedger ledger;
    LogCursor cursor{node_tag({1, 2}), 24, 25, 26, 27 * block_bytes};
    const Buffer bytes = build_batch(cursor, ledger, content.records, {}, {}).bytes.flatten();
    const auto decoded = decode_head(bytes.span());
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(encode_head(decoded->head).text(), bytes.slice(0, decoded->bytes).text());
}

TEST(WalFormat, golden_bytes_of_version_1) {
    HeadLedger ledger;
    const Buffer bytes = sample(ledger).bytes.flatten();
    EXPECT_EQ(bytes.size(), block_bytes);
    EXPECT_EQ(hash64(bytes.span()), 10284810024964623672u);
}

TEST(WalFormat, any_flipped_bit_of_a_head_makes_it_none) {
    HeadLedger ledger;
    const Buffer good = sample(ledger).bytes.flatten();
    const size_t size = decode_head(good.span())->bytes;
    std::vector<uint8_t> bytes(good.data(), good.data() + good.size());
    for (size_t bit = 0; bit < size * 8; ++bit) {
        bytes[bit / 8] ^= static_cast<uint8_t>(1 << (bit % 8));
        EXPECT_FALSE(decode_head(bytes).has_value()) << bit;
        bytes[bit / 8] ^= static_cast<uint8_t>(1 << (bit % 8));
    }
    EXPECT_FALSE(decode_head(ByteSpan(bytes).first(size - 1)).has_value());
}

TEST(WalFormat, payloads_are_shared_not_copied) {
    const Buffer payload = Buffer::copy_of(std::string(100, 'x'));
    HeadLedger ledger;
    LogCursor cursor{1, 1, 0, 1, 0};
    const Record entry{GroupId(0), EntryRecord{.index = LogIndex(1), .term = Term(1), .size_bytes = 100}};
    const Batch batch = build_batch(cursor, ledger, {entry}, {payload}, {});
    bool found = false;
    for (const Buffer& part : batch.bytes.parts()) found = found || part.data() == payload.data();
    EXPECT_TRUE(found);
}

TEST(HeadLedger, each_head_is_repeated_next_and_a_window_later) {
    HeadLedger ledger;
    std::map<std::string, int> repeated;
    uint64_t added = 0;
    for (int i = 0; i < 500; ++i) {
        for (const Buffer& copy : ledger.take(false)) ++repeated[std::string(copy.text())];
        ledger.add(Buffer::copy_of(std::to_string(i)), 16 * 1024);
        ++added;
    }
    for (const Buffer& copy : ledger.take(true)) ++repeated[std::string(copy.text())];
    EXPECT_EQ(repeated.size(), added);
    for (const auto& [head, times] : repeated) {
        // Only the next segment repeats the newest heads, and it is far away.
        EXPECT_EQ(times, head == "499" ? 1 : 2) << head;
    }
    EXPECT_EQ(ledger.copies_bytes_bound(), 0u);
    EXPECT_TRUE(ledger.take(false).empty());
}

}  // namespace
}  // namespace quern::test
