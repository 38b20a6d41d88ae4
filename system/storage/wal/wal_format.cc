#include "system/storage/wal/wal_format.h"

#include <algorithm>

#include "system/base/checksum.h"
#include "system/storage/bytes.h"

namespace quern::storage {

namespace {

constexpr size_t crc_from = 8;

uint8_t flags_of(const Record& r) {
    if (const auto* entry = r.as<EntryRecord>()) return entry->entry_kind;
    const auto* snapshot = r.as<SnapshotRecord>();
    if (snapshot == nullptr) return 0;
    return static_cast<uint8_t>((snapshot->keep_suffix ? 1 : 0) | (snapshot->distrust_suffix ? 2 : 0));
}

void put_fields(ByteWriter& out, const SegmentRecord& r) {
    out.u64(r.segment_bytes);
    out.u64(r.spare_bytes);
    out.u64(r.node_uuid.high);
    out.u64(r.node_uuid.low);
}

void put_fields(ByteWriter& out, const CheckpointRecord& r) {
    out.u64(r.incarnation.high);
    out.u64(r.incarnation.low);
    out.u64(r.current_term.value);
    out.u64(r.voted_for.value);
    out.u64(r.snapshot_index.value);
    out.u64(r.snapshot_term.value);
    out.u64(r.last_index.value);
    out.u64(r.last_term.value);
    out.u64(r.lowest_cut.value);
}

void put_fields(ByteWriter& out, const CreateRecord& r) {
    out.u64(r.incarnation.high);
    out.u64(r.incarnation.low);
}

void put_fields(ByteWriter&, const RemoveRecord&) {}

void put_fields(ByteWriter& out, const TruncateRecord& r) { out.u64(r.index.value); }

void put_fields(ByteWriter& out, const SnapshotRecord& r) {
    out.u64(r.index.value);
    out.u64(r.term.value);
}

void put_fields(ByteWriter& out, const EntryRecord& r) {
    out.u64(r.index.value);
    out.u64(r.term.value);
    out.u32(r.size_bytes);
    out.u32(r.payload_crc);
    out.u64(r.offset_bytes);
}

void put_fields(ByteWriter& out, const HardStateRecord& r) {
    out.u64(r.current_term.value);
    out.u64(r.voted_for.value);
}

void put_record(ByteWriter& out, const Record& r) {
    out.u32(static_cast<uint32_t>(r.kind()) | (static_cast<uint32_t>(flags_of(r)) << 8));
    out.u32(r.group.value);
    std::visit([&out](const auto& fields) { put_fields(out, fields); }, r.fields);
}

// Returns nothing for an unknown kind. The reads within braces happen in the order in which they are written.
std::optional<Record::Fields> get_fields(ByteReader& in, RecordKind kind, uint8_t flags) {
    switch (kind) {
        case RecordKind::segment:
            return SegmentRecord{.segment_bytes = in.u64(), .spare_bytes = in.u64(), .node_uuid = {in.u64(), in.u64()}};
        case RecordKind::checkpoint:
            return CheckpointRecord{.incarnation = {in.u64(), in.u64()},
                                    .current_term = Term(in.u64()),
                                    .voted_for = NodeId(static_cast<uint32_t>(in.u64())),
                                    .snapshot_index = LogIndex(in.u64()),
                                    .snapshot_term = Term(in.u64()),
                                    .last_index = LogIndex(in.u64()),
                                    .last_term = Term(in.u64()),
                                    .lowest_cut = LogIndex(in.u64())};
        case RecordKind::create: return CreateRecord{.incarnation = {in.u64(), in.u64()}};
        case RecordKind::remove: return RemoveRecord{};
        case RecordKind::truncate: return TruncateRecord{LogIndex(in.u64())};
        case RecordKind::snapshot:
            return SnapshotRecord{.index = LogIndex(in.u64()),
                                  .term = Term(in.u64()),
                                  .keep_suffix = (flags & 1) != 0,
                                  .distrust_suffix = (flags & 2) != 0};
        case RecordKind::entry:
            return EntryRecord{.index = LogIndex(in.u64()),
                               .term = Term(in.u64()),
                               .entry_kind = flags,
                               .size_bytes = in.u32(),
                               .payload_crc = in.u32(),
                               .offset_bytes = static_cast<uint32_t>(in.u64())};
        case RecordKind::hard_state: return HardStateRecord{Term(in.u64()), NodeId(static_cast<uint32_t>(in.u64()))};
    }
    return {};
}

// Reads one record. Returns false on an unknown kind or a short table.
bool get_record(ByteReader& in, Record& r) {
    const uint32_t kind_and_flags = in.u32();
    r.group = GroupId(in.u32());
    const auto fields =
        get_fields(in, static_cast<RecordKind>(kind_and_flags & 0xff), static_cast<uint8_t>(kind_and_flags >> 8));
    if (!fields) return false;
    r.fields = *fields;
    return in.ok();
}

// True if all payloads lie inside the batch, as the records say.
bool payloads_fit(const Head& head) {
    for (const Record& r : head.records) {
        const auto* entry = r.as<EntryRecord>();
        if (entry == nullptr) continue;
        if (entry->offset_bytes < head.payload_start || entry->offset_bytes > head.batch_bytes ||
            entry->size_bytes > head.batch_bytes - entry->offset_bytes || !entry->index || !entry->term) {
            return false;
        }
    }
    return true;
}

}  // namespace

RecordKind Record::kind() const {
    return std::visit([](const auto& each) { return each.kind; }, fields);
}

uint64_t node_tag(const Uuid& node_uuid) {
    uint8_t bytes[16];
    store_le(bytes, node_uuid.high);
    store_le(bytes + 8, node_uuid.low);
    return hash64(bytes);
}

size_t record_bytes(RecordKind kind) {
    switch (kind) {
        case RecordKind::segment: return 40;
        case RecordKind::checkpoint: return 80;
        case RecordKind::create: return 24;
        case RecordKind::remove: return 8;
        case RecordKind::truncate: return 16;
        case RecordKind::snapshot: return 24;
        case RecordKind::entry: return 40;
        case RecordKind::hard_state: return 24;
    }
    return 0;
}

size_t head_bytes(const std::vector<Record>& records) {
    size_t bytes = head_fixed_bytes;
    for (const Record& r : records) bytes += record_bytes(r.kind());
    return bytes;
}

LogIndex highest_index(const Record& r) {
    if (const auto* entry = r.as<EntryRecord>()) return entry->index;
    if (const auto* truncate = r.as<TruncateRecord>()) return truncate->index;
    if (const auto* snapshot = r.as<SnapshotRecord>()) return snapshot->index;
    const auto* checkpoint = r.as<CheckpointRecord>();
    return checkpoint == nullptr ? LogIndex{} : std::max(checkpoint->snapshot_index, checkpoint->last_index);
}

uint64_t payload_end(const Head& head) {
    uint64_t end = head_fixed_bytes;
    for (const Record& r : head.records) {
        if (const auto* entry = r.as<EntryRecord>()) {
            end = std::max(end, uint64_t{entry->offset_bytes} + entry->size_bytes);
        }
    }
    return end;
}

Buffer encode_head(const Head& head) {
    ByteWriter out;
    const size_t size = head_bytes(head.records);
    out.reserve(size);
    out.u32(head_magic);
    out.u32(0);  // head_crc
    out.u64(head.sequence);
    out.u64(head.segment);
    out.u64(head.offset_bytes);
    out.u64(head.previous_hash);
    out.u64(head.payload_start);
    out.u64(head.batch_bytes);
    out.u32(static_cast<uint32_t>(size));
    out.u32(static_cast<uint32_t>(head.records.size()));
    out.u32(head.copies);
    out.u32(head.blank_sectors);
    out.u64(head.tag);
    QUERN_ASSERT(out.size() == head_fixed_bytes);
    for (const Record& r : head.records) put_record(out, r);
    QUERN_ASSERT(out.size() == size);
    QUERN_ASSERT(out.size() <= head_bytes_max);
    store_le(out.data() + 4, crc32c(out.span().subspan(crc_from)));
    return out.take();
}

std::optional<DecodedHead> decode_head(ByteSpan bytes) {
    if (bytes.size() < head_fixed_bytes || load_le<uint32_t>(bytes.data()) != head_magic) return {};
    DecodedHead decoded;
    Head& head = decoded.head;
    ByteReader in(bytes.subspan(crc_from));
    head.sequence = in.u64();
    head.segment = in.u64();
    head.offset_bytes = in.u64();
    head.previous_hash = in.u64();
    head.payload_start = in.u64();
    head.batch_bytes = in.u64();
    decoded.bytes = in.u32();
    const uint32_t record_count = in.u32();
    head.copies = in.u32();
    head.blank_sectors = in.u32();
    head.tag = in.u64();
    if (decoded.bytes < head_fixed_bytes || decoded.bytes > head_bytes_max || decoded.bytes > bytes.size()) {
        return {};
    }
    if (load_le<uint32_t>(bytes.data() + 4) != crc32c(bytes.subspan(crc_from, decoded.bytes - crc_from))) {
        return {};
    }
    // From here on the checksum holds; the rest guards against our own mistakes and forged files.
    if (head.batch_bytes % block_bytes != 0 || head.payload_start < decoded.bytes ||
        head.payload_start > head.batch_bytes || head.sequence == 0 || head.segment == 0) {
        return {};
    }
    ByteReader table(bytes.subspan(head_fixed_bytes, decoded.bytes - head_fixed_bytes));
    if (record_count > table.left() / record_bytes(RecordKind::remove)) return {};
    head.records.resize(record_count);
    for (Record& r : head.records) {
        if (!get_record(table, r)) return {};
    }
    if (table.left() != 0 || !payloads_fit(head)) return {};
    decoded.hash = hash64(bytes.first(decoded.bytes));
    return decoded;
}

std::vector<DecodedHead> decode_copies(ByteSpan batch, const DecodedHead& own) {
    std::vector<DecodedHead> copies;
    if (own.head.payload_start > batch.size()) return copies;
    ByteSpan area = batch.subspan(own.bytes, own.head.payload_start - own.bytes);
    // A damaged copy hides its length: find the next by its magic, at any multiple of 8.
    for (size_t at = 0; at + head_fixed_bytes <= area.size();) {
        if (auto copy = decode_head(area.subspan(at))) {
            at += copy->bytes;
            copies.push_back(std::move(*copy));
        } else {
            at += 8;
        }
    }
    return copies;
}

}  // namespace quern::storage
