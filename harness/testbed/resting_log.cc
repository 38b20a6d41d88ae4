#include "harness/testbed/resting_log.h"

#include <algorithm>
#include <array>

#include "system/storage/superblock.h"

namespace quern::harness {

std::optional<RestingLog> RestingLog::of(sim::Machine& machine) {
    const sim::Platter& platter = machine.disk().platter();
    const std::vector<std::string> paths = platter.paths();
    for (auto path = paths.rbegin(); path != paths.rend(); ++path) {
        if (!path->starts_with("wal/") || !path->ends_with(".seg")) continue;
        const sim::InodeRef file = platter.find(*path);
        if (file->dirty() || file->damage_count() > 0 || file->size() != file->size_durable()) return {};
        const uint64_t end = file->durable_end();
        if (end == 0) continue;  // a spare
        // A watermark that names this segment would outlive a power loss that takes the name back.
        if (platter.find_durable(*path) != file) return {};
        MutableBuffer bytes(std::min(file->size(), end + storage::block_bytes));
        if (!file->read(0, bytes.span())) return {};
        const auto first = storage::decode_head(bytes.span());
        if (!first) return {};
        auto segment = storage::parse_segment(std::move(bytes).freeze(), first->head.segment, first->head.tag);
        if (segment.batches.empty() || segment.more_follows || !segment.batches.back().whole()) return {};
        return RestingLog{file, std::move(segment)};
    }
    return {};
}

void RestingLog::blank(uint64_t offset_bytes, uint64_t size_bytes) const {
    QUERN_ASSERT(offset_bytes % sim::sector_bytes == 0);
    for (uint64_t done = 0; done < size_bytes; done += sim::sector_bytes) {
        std::array<uint8_t, sim::sector_bytes> sector{};
        const bool readable = file->read(offset_bytes + done, sector);
        QUERN_ASSERT(readable);
        std::fill_n(sector.begin(), std::min(sim::sector_bytes, size_bytes - done), 0);
        file->replace_sector((offset_bytes + done) / sim::sector_bytes, sector);
    }
}

void RestingLog::flip(uint64_t bit) const {
    const uint64_t number = bit / 8 / sim::sector_bytes;
    std::array<uint8_t, sim::sector_bytes> sector{};
    const bool readable = file->read(number * sim::sector_bytes, sector);
    QUERN_ASSERT(readable);
    sector[bit / 8 % sim::sector_bytes] ^= static_cast<uint8_t>(1u << bit % 8);
    file->replace_sector(number, sector);
}

void lower_watermark(sim::Machine& machine, const storage::WalEnd& end) {
    const sim::InodeRef file = machine.disk().platter().find("superblock");
    const Result<Buffer> image = machine.disk().platter().durable_image("superblock", true);
    const auto picked = image ? storage::pick_superblock(image->span()) : fail(image.error());
    if (!file || !picked) return;
    for (const size_t slot : {storage::durable_watermark_offset, storage::recent_watermark_offset})
        file->write_done(file->write_begin(slot, storage::encode_watermark({end, {}}, picked->superblock.node_uuid)));
    file->sync_done(file->sync_point());
}

}  // namespace quern::harness
