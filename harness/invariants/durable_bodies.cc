#include "harness/invariants/durable_bodies.h"

#include <algorithm>
#include <array>

#include "system/base/checksum.h"
#include "system/storage/bodies/body_format.h"

namespace quern::harness {

namespace {

// The tag of a file of bodies is the hash of its header.
uint32_t tag_in(ByteSpan file) { return static_cast<uint32_t>(hash64(file.first(storage::body_header_bytes))); }

}  // namespace

DurableBodies::DurableBodies(const sim::Platter& platter, GroupId group) : platter_(platter) {
    // This runs for each entry that is applied, so names are only compared with what surrounds their number.
    const std::string first = storage::body_path(group, 0);
    const std::string prefix = first.substr(0, first.find('-') + 1);
    const std::string_view suffix = std::string_view(first).substr(first.rfind('.'));
    const auto& all = platter.files();
    for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at) {
        const auto& [path, inode] = *at;
        if (path.ends_with(suffix)) files_.push_back({path, inode, platter.find_durable(path) == inode});
    }
}

bool DurableBodies::settled() const {
    return std::ranges::all_of(files_, [](const File& file) { return file.name_is_durable && !file.inode->dirty(); });
}

std::string DurableBodies::early_footer() const {
    std::array<uint8_t, storage::body_header_bytes> header{};
    std::array<uint8_t, storage::body_trailer_bytes> trailer{};
    for (const File& file : files_) {
        const uint64_t size = file.inode->size();
        if (!file.inode->dirty() || size < header.size() + trailer.size()) continue;
        if (!file.inode->read(0, header) || !file.inode->read(size - trailer.size(), trailer)) continue;
        const auto footer = storage::decode_body_trailer(trailer, tag_in(header), size);
        if (footer && file.inode->size_durable() < footer->offset_bytes) return file.path;
    }
    return {};
}

std::vector<BodyRef> DurableBodies::safe() const {
    std::vector<BodyRef> bodies;
    for (const File& file : files_) {
        if (!file.name_is_durable) continue;
        const Result<Buffer> image = platter_.durable_image(file.path, true);
        if (!image || image->size() < storage::body_header_bytes) continue;
        const storage::BodyScan scan = storage::scan_body_segment(image->span(), tag_in(image->span()));
        for (const storage::BodyLine& line : scan.lines) bodies.push_back(line.body);
    }
    std::sort(bodies.begin(), bodies.end());
    return bodies;
}

}  // namespace quern::harness
