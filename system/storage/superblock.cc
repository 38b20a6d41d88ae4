#include "system/storage/superblock.h"

#include <array>
#include <optional>

#include "system/base/checksum.h"
#include "system/storage/bytes.h"

namespace quern::storage {

namespace {

constexpr uint64_t superblock_magic = 0x4b4c42534e524551ULL;  // "QERNSBLK"
constexpr size_t checked_bytes = 80;                          // the used part of a copy; zeros follow

bool agree(const PickedSuperblock& a, const PickedSuperblock& b) {
    return a.sequence == b.sequence && a.wal_began == b.wal_began &&
           a.superblock.format_version == b.superblock.format_version && a.superblock.cluster == b.superblock.cluster &&
           a.superblock.node_uuid == b.superblock.node_uuid && a.superblock.node == b.superblock.node &&
           a.superblock.founder == b.superblock.founder && a.contradicted == b.contradicted;
}

void encode_copy(const PickedSuperblock& picked, uint32_t ordinal, uint8_t* at) {
    const Superblock& s = picked.superblock;
    store_le<uint64_t>(at, superblock_magic);
    store_le<uint32_t>(at + 12, s.format_version);
    store_le<uint64_t>(at + 16, picked.sequence);
    store_le<uint32_t>(at + 24, ordinal);
    store_le<uint32_t>(at + 28, s.node.value);
    store_le<uint64_t>(at + 32, s.cluster.high);
    store_le<uint64_t>(at + 40, s.cluster.low);
    store_le<uint64_t>(at + 48, s.node_uuid.high);
    store_le<uint64_t>(at + 56, s.node_uuid.low);
    store_le<uint32_t>(at + 64, picked.wal_began ? 1 : 0);
    store_le<uint32_t>(at + 68, s.founder ? 0 : 1);
    store_le<uint32_t>(at + 72, picked.contradicted ? picked.contradicted->value + 1 : 0);
    store_le<uint32_t>(at + 8, crc32c({at + 12, checked_bytes - 12}));
}

std::optional<PickedSuperblock> decode_copy(ByteSpan bytes, uint32_t ordinal) {
    const uint8_t* at = bytes.data();
    if (bytes.size() < checked_bytes || load_le<uint64_t>(at) != superblock_magic) return {};
    if (load_le<uint32_t>(at + 8) != crc32c({at + 12, checked_bytes - 12})) return {};
    if (load_le<uint32_t>(at + 24) != ordinal) return {};  // misdirected
    PickedSuperblock copy;
    copy.superblock.format_version = load_le<uint32_t>(at + 12);
    copy.sequence = load_le<uint64_t>(at + 16);
    copy.superblock.node = NodeId(load_le<uint32_t>(at + 28));
    copy.superblock.cluster = {load_le<uint64_t>(at + 32), load_le<uint64_t>(at + 40)};
    copy.superblock.node_uuid = {load_le<uint64_t>(at + 48), load_le<uint64_t>(at + 56)};
    copy.wal_began = load_le<uint32_t>(at + 64) != 0;
    copy.superblock.founder = load_le<uint32_t>(at + 68) == 0;
    if (const auto group = load_le<uint32_t>(at + 72)) copy.contradicted = GroupId(group - 1);
    return copy;
}

// Of two slots with the same end, the recent one may know of more commits.
Watermark highest_watermark(ByteSpan file, const Uuid& node_uuid) {
    Watermark highest;
    for (const size_t at : {durable_watermark_offset, recent_watermark_offset}) {
        std::optional<Watermark> slot = decode_watermark(file.subspan(std::min(at, file.size())), node_uuid);
        if (slot && slot->end.sequence >= highest.end.sequence) highest = std::move(*slot);
    }
    highest.end.is_doubtful =
        is_damaged_watermark(file.subspan(std::min(durable_watermark_offset, file.size())), node_uuid);
    return highest;
}

}  // namespace

Error contradiction_error(GroupId group) {
    return Error(ErrorCode::corrupt,
                 "the leader of group " + std::to_string(group.value) +
                     " contradicts entries that were committed here, so another node was started from an older copy "
                     "of its data. This data directory may hold the only copy of acknowledged messages: recover them "
                     "with `quern-disk salvage`, and start this node on an empty directory")
        .with_advice();
}

Buffer encode_superblock(const PickedSuperblock& picked) {
    MutableBuffer file(superblock_file_bytes);
    std::memset(file.data(), 0, file.size());
    for (uint32_t i = 0; i < superblock_copies; ++i) {
        encode_copy(picked, i, file.data() + i * superblock_stride_bytes);
    }
    if (picked.watermark.end.sequence != 0) {
        const Buffer slot = encode_watermark(picked.watermark, picked.superblock.node_uuid).flatten();
        for (const size_t at : {durable_watermark_offset, recent_watermark_offset})
            std::memcpy(file.data() + at, slot.data(), slot.size());
    }
    // A repair must not remove the doubt. A start that succeeds writes the slot again.
    if (picked.watermark.end.is_doubtful) std::memset(file.data() + durable_watermark_offset, 0xff, watermark_bytes);
    QUERN_ASSERT(agree(*decode_copy(file.span(), 0), picked));
    return std::move(file).freeze();
}

Result<PickedSuperblock> pick_superblock(ByteSpan file) {
    std::array<std::optional<PickedSuperblock>, superblock_copies> copies;
    for (uint32_t i = 0; i < superblock_copies; ++i) {
        const size_t at = i * superblock_stride_bytes;
        if (at < file.size()) copies[i] = decode_copy(file.subspan(at), i);
    }
    const PickedSuperblock* best = nullptr;
    size_t best_votes = 0;
    for (const auto& candidate : copies) {
        if (!candidate) continue;
        size_t votes = 0;
        for (const auto& other : copies) votes += other && agree(*other, *candidate) ? 1 : 0;
        if (votes < superblock_quorum) continue;
        if (best == nullptr || candidate->sequence > best->sequence) {
            best = &*candidate;
            best_votes = votes;
        }
    }
    if (best == nullptr) {
        return fail(ErrorCode::corrupt, "no two copies of the superblock are good and agree");
    }
    if (best->superblock.format_version != format_version_current) {
        return fail(Error(ErrorCode::data_version_unknown, "the data directory has another format version",
                          format_version_current, best->superblock.format_version));
    }
    PickedSuperblock picked = *best;
    picked.degraded = best_votes < superblock_copies;
    picked.watermark = highest_watermark(file, picked.superblock.node_uuid);
    return picked;
}

}  // namespace quern::storage
