#include "harness/invariants/durable_bodies.h"

#include <algorithm>
#include <array>

namespace quern::harness {

DurableBodies::DurableBodies(const sim::Platter& platter, const storage::BodySegmentId& owner)
    : platter_(platter), owner_(owner) {
    // This runs for each entry that is applied, so names are only compared with what surrounds their number.
    const std::string first = storage::body_path(owner.group, 0);
    const std::string prefix = first.substr(0, first.find('-') + 1);
    const std::string_view suffix = std::string_view(first).substr(first.rfind('.'));
    const auto& all = platter.files();
    for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at) {
        const auto& [path, inode] = *at;
        if (path.ends_with(suffix)) files_.push_back({path, inode, platter.find_durable(path) == inode});
    }
}

// A power cut can lose a new file's header and keep its records. Recovery reads them without the header.
uint32_t DurableBodies::tag_of(const File& file) const {
    storage::BodySegmentId id = owner_;
    const bool is_named = storage::parse_body_name(file.path.substr(file.path.rfind('/') + 1), id.group, id.number);
    return is_named ? storage::body_tag(id) : 0;
}

bool DurableBodies::settled() const {
    return std::ranges::all_of(files_, [](const File& file) { return file.name_is_durable && !file.inode->dirty(); });
}

std::string DurableBodies::early_footer() const {
    std::array<uint8_t, storage::body_trailer_bytes> trailer{};
    for (const File& file : files_) {
        const uint64_t size = file.inode->size();
        if (!file.inode->dirty() || size < storage::body_header_bytes + trailer.size()) continue;
        if (!file.inode->read(size - trailer.size(), trailer)) continue;
        const auto footer = storage::decode_body_trailer(trailer, tag_of(file), size);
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
        const storage::BodyScan scan = storage::scan_body_segment(image->span(), tag_of(file));
        for (const storage::BodyLine& line : scan.lines) bodies.push_back(line.body);
    }
    std::sort(bodies.begin(), bodies.end());
    return bodies;
}

}  // namespace quern::harness
