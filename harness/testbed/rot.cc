#include "harness/testbed/rot.h"

#include <array>
#include <cstring>

namespace quern::harness {

size_t rot_copies(sim::Machine& machine, std::string_view part) {
    const sim::Platter& platter = machine.disk().platter();
    size_t copies = 0;
    for (const std::string& path : platter.paths()) {
        const sim::InodeRef file = platter.find(path);
        const Result<Buffer> image = platter.durable_image(path);
        if (!image || file->dirty()) continue;
        const std::string_view bytes = image->text();
        for (size_t at = bytes.find(part); at != bytes.npos; at = bytes.find(part, at + 1), ++copies) {
            std::array<uint8_t, sim::sector_bytes> sector{};
            const std::string_view before = bytes.substr(at - at % sim::sector_bytes, sim::sector_bytes);
            std::memcpy(sector.data(), before.data(), before.size());
            sector[at % sim::sector_bytes] ^= 1;
            file->replace_sector(at / sim::sector_bytes, sector);
        }
    }
    return copies;
}

}  // namespace quern::harness
