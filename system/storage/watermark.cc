#include "system/storage/watermark.h"

#include "system/base/checksum.h"
#include "system/storage/bytes.h"
#include "system/storage/wal/wal_format.h"

namespace quern::storage {

namespace {

constexpr size_t watermark_head_bytes = 32;
constexpr size_t committed_entry_bytes = 20;
static_assert(watermark_head_bytes + watermark_groups_max * committed_entry_bytes <= watermark_bytes);

}  // namespace

BufferChain encode_watermark(const Watermark& watermark, const Uuid& node_uuid) {
    QUERN_ASSERT(watermark.committed.size() <= watermark_groups_max);
    const size_t size = watermark_head_bytes + watermark.committed.size() * committed_entry_bytes;
    MutableBuffer bytes(size);
    store_le<uint32_t>(bytes.data() + 4, static_cast<uint32_t>(watermark.committed.size()));
    store_le<uint64_t>(bytes.data() + 8, node_tag(node_uuid));
    store_le<uint64_t>(bytes.data() + 16, watermark.end.sequence);
    store_le<uint64_t>(bytes.data() + 24, watermark.end.segment);
    uint8_t* at = bytes.data() + watermark_head_bytes;
    for (const CommittedEntry& entry : watermark.committed) {
        store_le<uint32_t>(at, entry.group.value);
        store_le<uint64_t>(at + 4, entry.index.value);
        store_le<uint64_t>(at + 12, entry.term.value);
        at += committed_entry_bytes;
    }
    store_le<uint32_t>(bytes.data(), crc32c({bytes.data() + 4, size - 4}));
    BufferChain block(std::move(bytes).freeze());
    block.append(Buffer::zeros(watermark_bytes - size));
    return block;
}

std::optional<Watermark> decode_watermark(ByteSpan bytes, const Uuid& node_uuid) {
    if (bytes.size() < watermark_head_bytes) return std::nullopt;
    const size_t groups = load_le<uint32_t>(bytes.data() + 4);
    const size_t size = watermark_head_bytes + groups * committed_entry_bytes;
    if (groups > watermark_groups_max || size > bytes.size()) return std::nullopt;
    if (load_le<uint64_t>(bytes.data() + 8) != node_tag(node_uuid)) return std::nullopt;
    if (load_le<uint32_t>(bytes.data()) != crc32c(bytes.subspan(4, size - 4))) return std::nullopt;
    Watermark watermark{{load_le<uint64_t>(bytes.data() + 16), load_le<uint64_t>(bytes.data() + 24)}, {}};
    for (size_t offset = watermark_head_bytes; offset < size; offset += committed_entry_bytes) {
        const uint8_t* at = bytes.data() + offset;
        watermark.committed.push_back(
            {GroupId(load_le<uint32_t>(at)), LogIndex(load_le<uint64_t>(at + 4)), Term(load_le<uint64_t>(at + 12))});
    }
    return watermark;
}

}  // namespace quern::storage
