// The byte layout of the write-ahead log. Tables, reasons and the rule for changing it:
// docs/formats/wal.md.
//
// A segment file is a run of batches; a batch starts at a multiple of block_bytes and is
//
//     head    fixed part (80 bytes) and record table        guarded by head_crc
//     copies  heads of earlier batches, verbatim            each guarded by its own head_crc
//     payload of each entry record, each at a multiple of 16 guarded by the record's payload_crc
//     zeros   up to the next multiple of block_bytes
//
// No block that holds acknowledged bytes is ever written again.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "system/base/buffer.h"
#include "system/base/ids.h"

namespace quern::storage {

// The largest physical sector in use: a torn write of one batch cannot reach into its neighbour.
constexpr uint64_t block_bytes = 4096;
// The smallest one: a torn write leaves each of these as it was or as it should be.
constexpr uint64_t sector_bytes = 512;
constexpr uint64_t payload_align_bytes = 16;
constexpr uint32_t head_magic = 0x31425751;  // "QWB1"
constexpr size_t head_fixed_bytes = 80;
// Bounds a decoder trusts before it allocates. A head never comes near it: the writer closes a
// batch at Tuning::wal_batch_bytes_target, and a checkpoint takes 80 bytes a group.
constexpr size_t head_bytes_max = 16 * 1024 * 1024;
// The most bytes of a segment that are read. Positions in it fit into 32 bits, in units of payload_align_bytes.
constexpr uint64_t segment_bytes_max = uint64_t{4} << 30;
// Heads are repeated a second time, this far away or farther (see HeadLedger).
constexpr uint64_t ledger_window_bytes = 256 * 1024;

enum class RecordKind : uint8_t {
    segment = 1,     // first record of a segment
    checkpoint = 2,  // one group's state at the start of the segment; only in its first batch
    create = 3,
    remove = 4,
    truncate = 5,
    snapshot = 6,
    entry = 7,
    hard_state = 8,
};

struct SegmentRecord {
    static constexpr RecordKind kind = RecordKind::segment;
    uint64_t segment_bytes = 0;
    uint64_t spare_bytes = 0;  // the least size of a spare segment from here on
    Uuid node_uuid;
};

struct CheckpointRecord {
    static constexpr RecordKind kind = RecordKind::checkpoint;
    Uuid incarnation;
    Term current_term;
    NodeId voted_for;
    LogIndex snapshot_index;
    Term snapshot_term;
    LogIndex last_index;
    Term last_term;
    LogIndex lowest_cut;  // the lowest index cut or overwritten during the segment before; 0: none
};

struct CreateRecord {
    static constexpr RecordKind kind = RecordKind::create;
    Uuid incarnation;
};

struct RemoveRecord {
    static constexpr RecordKind kind = RecordKind::remove;
};

struct TruncateRecord {
    static constexpr RecordKind kind = RecordKind::truncate;
    LogIndex index;  // the first that is cut
};

struct SnapshotRecord {
    static constexpr RecordKind kind = RecordKind::snapshot;
    LogIndex index;
    Term term;
    bool keep_suffix = false;
    bool distrust_suffix = false;  // kept as missing: it is not known that they go on from the snapshot
};

struct EntryRecord {
    static constexpr RecordKind kind = RecordKind::entry;
    LogIndex index;
    Term term;
    uint8_t entry_kind = 0;
    uint32_t size_bytes = 0;
    uint32_t payload_crc = 0;
    uint32_t offset_bytes = 0;  // from the start of the batch
};

struct HardStateRecord {
    static constexpr RecordKind kind = RecordKind::hard_state;
    Term current_term;
    NodeId voted_for;
};

// One record of a batch's table.
struct Record {
    using Fields = std::variant<SegmentRecord, CheckpointRecord, CreateRecord, RemoveRecord, TruncateRecord,
                                SnapshotRecord, EntryRecord, HardStateRecord>;

    GroupId group;  // 0 in a segment record
    Fields fields;

    RecordKind kind() const;
    template <typename T>
    bool is() const {
        return std::holds_alternative<T>(fields);
    }
    // Returns the fields, or null if the record is of another kind.
    template <typename T>
    const T* as() const {
        return std::get_if<T>(&fields);
    }
    template <typename T>
    T* as() {
        return std::get_if<T>(&fields);
    }
};

struct Head {
    uint64_t tag = 0;       // of the node (node_tag): foreign or forged batches are not accepted
    uint64_t sequence = 0;  // counts batches through all segments, from 1
    uint64_t segment = 0;
    uint64_t offset_bytes = 0;   // of the batch in its segment
    uint64_t previous_hash = 0;  // hash64 of the previous batch's head; 0 for sequence 1
    uint64_t payload_start = 0;  // of the payload area, from the start of the batch
    uint64_t batch_bytes = 0;    // whole batch, multiple of block_bytes
    uint32_t copies = 0;
    // How many sectors, up to the end of the last payload, were written as all zeros. If more are found so, part of the
    // batch never reached the disk. Also 0 in logs from before this was recorded.
    uint32_t blank_sectors = 0;
    std::vector<Record> records;
};

// Returns the highest log index that the record gives to an entry, a snapshot or a truncation; 0 if there is none.
LogIndex highest_index(const Record& record);

// Returns where the last payload ends, from the start of the batch.
uint64_t payload_end(const Head& head);

uint64_t node_tag(const Uuid& node_uuid);

// Returns the size of a record on disk.
size_t record_bytes(RecordKind kind);
size_t head_bytes(const std::vector<Record>& records);

// Encodes a head, with its checksum.
Buffer encode_head(const Head& head);

struct DecodedHead {
    Head head;
    size_t bytes = 0;   // of the head
    uint64_t hash = 0;  // hash64 of the head's bytes
};

// Decodes the head at the start of `bytes`, which may go on behind it. Nothing if there is none or it is damaged. The
// caller must check that the bytes were found at the head's own segment and offset.
std::optional<DecodedHead> decode_head(ByteSpan bytes);

// Decodes the copies behind a head that was decoded from `batch`. Damaged ones are left out.
std::vector<DecodedHead> decode_copies(ByteSpan batch, const DecodedHead& own);

}  // namespace quern::storage
