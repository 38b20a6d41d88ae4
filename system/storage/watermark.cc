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
    ByteWriter out;
    out.reserve(size);
    out.u32(0);  // the checksum
    out.u32(static_cast<uint32_t>(watermark.committed.size()));
    out.u64(node_tag(node_uuid));
    out.u64(watermark.end.sequence);
    out.u64(watermark.end.segment);
    for (const CommittedEntry& entry : watermark.committed) {
        out.u32(entry.group.value);
        out.u64(entry.index.value);
        out.u64(entry.term.value);
    }
    store_le<uint32_t>(out.data(), crc32c(out.span().subspan(sizeof(uint32_t))));
    BufferChain block(out.take());
    block.append(Buffer::zeros(watermark_bytes - size));
    return block;
}

std::optional<Watermark> decode_watermark(ByteSpan bytes, const Uuid& node_uuid) {
    ByteReader in(bytes);
    const uint32_t checksum = in.u32();
    const size_t groups = in.u32();
    if (groups > watermark_groups_max || in.u64() != node_tag(node_uuid)) return std::nullopt;
    Watermark watermark{{in.u64(), in.u64()}, {}};
    for (size_t i = 0; i < groups; ++i)
        watermark.committed.push_back({GroupId(in.u32()), LogIndex(in.u64()), Term(in.u64())});
    const ByteSpan read = bytes.first(bytes.size() - in.left());
    if (!in.ok() || checksum != crc32c(read.subspan(sizeof checksum))) return std::nullopt;
    return watermark;
}

bool is_damaged_watermark(ByteSpan bytes, const Uuid& node_uuid) {
    if (bytes.size() < sector_bytes || all_zero(bytes.first(sector_bytes))) return false;
    const size_t groups = load_le<uint32_t>(bytes.data() + sizeof(uint32_t));
    const bool may_be_torn =
        groups <= watermark_groups_max && watermark_head_bytes + groups * committed_entry_bytes > sector_bytes;
    return !may_be_torn && !decode_watermark(bytes, node_uuid);
}

}  // namespace quern::storage
