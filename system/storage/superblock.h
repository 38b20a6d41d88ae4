// The superblock: who this data directory belongs to, kept in several copies in one file. Layout
// and rules: docs/formats/superblock.md.
#pragma once

#include "system/base/result.h"
#include "system/storage/types.h"
#include "system/storage/watermark.h"

namespace quern::storage {

constexpr uint32_t format_version_current = 1;
constexpr size_t superblock_copies = 8;
// Copies stand this far apart, so that one damaged stretch of the disk hits one of them.
constexpr size_t superblock_stride_bytes = 64 * 1024;
constexpr size_t superblock_copy_bytes = 4096;
constexpr size_t superblock_file_bytes = (superblock_copies - 1) * superblock_stride_bytes + superblock_copy_bytes;
// The two slots of the watermark, one in each half of the file (watermark_writer.h).
constexpr size_t durable_watermark_offset = superblock_copy_bytes;
constexpr size_t recent_watermark_offset = superblock_copies / 2 * superblock_stride_bytes + superblock_copy_bytes;
// How many copies must agree.
constexpr size_t superblock_quorum = 2;

struct PickedSuperblock {
    Superblock superblock;
    uint64_t sequence = 1;  // grows with every rewrite
    // A WAL was begun. From then on, an empty WAL means that the log was lost, not that the node is new.
    bool wal_began = false;
    bool degraded = false;  // some copies are bad or older
    // A leader has contradicted an entry of this group that was committed here. The directory is kept for salvage.
    std::optional<GroupId> contradicted{};
    Watermark watermark{};
};

// Returns the error with which a node stops, and refuses to start, after a committed entry was contradicted.
Error contradiction_error(GroupId group);

// Returns the whole file.
Buffer encode_superblock(const PickedSuperblock& picked);

// Returns the newest superblock that a quorum of good copies agrees on. corrupt: there is none. data_version_unknown:
// the quorum was written by another format version.
Result<PickedSuperblock> pick_superblock(ByteSpan file);

}  // namespace quern::storage
