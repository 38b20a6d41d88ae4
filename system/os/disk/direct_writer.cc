#include "system/os/disk/direct_writer.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "system/base/assert.h"

namespace quern::os {

namespace {

bool are_known_zeros(Parts parts) {
    const uint8_t* zeros = Buffer::zeros(0).data();
    return std::all_of(parts.begin(), parts.end(), [zeros](ByteSpan part) { return part.data() == zeros; });
}

}  // namespace

void FileDescriptors::close() const {
    if (direct >= 0) ::close(direct);
    if (cached >= 0) ::close(cached);
}

bool DirectWriter::is_direct(FileDescriptors file, uint64_t offset_bytes, Parts parts) const {
    if (file.direct < 0 || refused_ || parts.empty()) return false;
    size_t size_bytes = 0;
    for (const ByteSpan part : parts) size_bytes += part.size();
    return offset_bytes % log_block_bytes == 0 && size_bytes % log_block_bytes == 0;
}

Result<void> DirectWriter::write(FileDescriptors file, uint64_t offset_bytes, Parts parts, Durability durability) {
    if (is_direct(file, offset_bytes, parts)) {
        Result<void> written = write_in_pieces(file.direct, offset_bytes, parts, durability);
        if (written || written.error().code != ErrorCode::invalid_argument) return written;
        refused_ = true;  // a file system whose blocks are larger says so only now
    }
    return write_all(file.cached, offset_bytes, parts, durability);
}

Result<void> DirectWriter::write_in_pieces(int file, uint64_t offset_bytes, Parts parts, Durability durability) {
    if (!buffer_) {
        buffer_.reset(static_cast<uint8_t*>(std::aligned_alloc(buffer_bytes, buffer_bytes)));
        QUERN_ASSERT(buffer_ != nullptr);
        (void)::madvise(buffer_.get(), buffer_bytes, MADV_HUGEPAGE);
    }
    const bool zeros = are_known_zeros(parts);
    if (!zeros) zeroed_bytes_ = 0;
    size_t filled_bytes = 0;
    const auto write_piece = [&](Durability reach) {
        const ByteSpan piece(buffer_.get(), filled_bytes);
        return write_all(file, offset_bytes, Parts(&piece, 1), reach);
    };
    for (ByteSpan rest : parts) {
        while (!rest.empty()) {
            if (filled_bytes == buffer_bytes) {
                if (auto written = write_piece(Durability::none); !written) return written;
                offset_bytes += std::exchange(filled_bytes, 0);
                // That piece may lie in the device's cache, and a sync of the last one alone would leave it there.
                if (durability == Durability::these_bytes) durability = Durability::whole_file;
            }
            const size_t count = std::min(rest.size(), buffer_bytes - filled_bytes);
            if (filled_bytes + count > zeroed_bytes_) std::memcpy(buffer_.get() + filled_bytes, rest.data(), count);
            filled_bytes += count;
            if (zeros) zeroed_bytes_ = std::max(zeroed_bytes_, filled_bytes);
            rest = rest.subspan(count);
        }
    }
    return write_piece(durability);
}

}  // namespace quern::os
