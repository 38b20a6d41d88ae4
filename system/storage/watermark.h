// The watermark says how far the WAL has been durable, and what was committed. It is stored outside the WAL, so that a
// log that has lost its end cannot pass for a complete one. It is always a lower bound. Layout:
// docs/formats/superblock.md.
#pragma once

#include <optional>
#include <vector>

#include "system/base/buffer.h"
#include "system/base/ids.h"

namespace quern::storage {

constexpr size_t watermark_bytes = 4096;
constexpr size_t watermark_groups_max = 200;

// The last durable batch of a WAL.
struct WalEnd {
    uint64_t sequence = 0;  // 0: unknown
    uint64_t segment = 0;
    bool is_doubtful = false;  // the slot that names each new segment is damaged, so there may have been a later one
};

struct CommittedEntry {
    GroupId group;
    LogIndex index;
    Term term;
};

struct Watermark {
    WalEnd end;
    std::vector<CommittedEntry> committed;  // of the groups that were active last
};

// Returns `watermark_bytes` bytes.
BufferChain encode_watermark(const Watermark& watermark, const Uuid& node_uuid);
// Returns nothing if the bytes are blank, damaged or another node's.
std::optional<Watermark> decode_watermark(ByteSpan bytes, const Uuid& node_uuid);
// True if the bytes are invalid, and neither blank nor the result of a torn write.
bool is_damaged_watermark(ByteSpan bytes, const Uuid& node_uuid);

}  // namespace quern::storage
