#include "system/os/disk/cache_release.h"

#include <fcntl.h>

#include <algorithm>

namespace quern::os {

namespace {

uint64_t step_start(uint64_t offset_bytes) { return offset_bytes - offset_bytes % CacheRelease::step_bytes; }

}  // namespace

void CacheRelease::written(uint64_t offset_bytes, uint64_t size_bytes) {
    if (offset_bytes != written_.to_bytes) written_.from_bytes = step_start(offset_bytes);
    written_.to_bytes = offset_bytes + size_bytes;
    released_end_bytes_ = std::min(released_end_bytes_, step_start(offset_bytes));
}

FileRange CacheRelease::syncing() {
    const FileRange whole_steps{written_.from_bytes, step_start(written_.to_bytes)};
    written_.from_bytes = whole_steps.to_bytes;
    return whole_steps;
}

FileRange CacheRelease::read(uint64_t offset_bytes, uint64_t size_bytes) {
    // Whoever reads a whole file in large pieces, as recovery does, comes back for parts of it.
    if (size_bytes > step_bytes) return {};
    const bool continues = offset_bytes + lag_bytes >= passed_.to_bytes && offset_bytes <= passed_.to_bytes + lag_bytes;
    if (!continues) {
        passed_ = {step_start(offset_bytes), offset_bytes};
        read_bytes_ = 0;
    }
    passed_.to_bytes = std::max(passed_.to_bytes, offset_bytes + size_bytes);
    read_bytes_ += size_bytes;
    if (passed_.to_bytes < passed_.from_bytes + step_bytes + lag_bytes) return {};
    const uint64_t passed_bytes = passed_.to_bytes - passed_.from_bytes;
    const bool is_dense = read_bytes_ * 2 >= passed_bytes;
    const FileRange behind{std::max(passed_.from_bytes, released_end_bytes_), step_start(passed_.to_bytes - lag_bytes)};
    passed_.from_bytes = behind.to_bytes;
    // The reads are taken to be spread evenly.
    read_bytes_ = std::min(read_bytes_, passed_bytes) * (passed_.to_bytes - passed_.from_bytes) / passed_bytes;
    if (!is_dense || behind.empty()) return {};
    released_end_bytes_ = behind.to_bytes;
    return behind;
}

void release_cached(int file, FileRange range) {
    if (range.empty()) return;  // a length of 0 would mean the rest of the file
    (void)::posix_fadvise(file, static_cast<off_t>(range.from_bytes),
                          static_cast<off_t>(range.to_bytes - range.from_bytes), POSIX_FADV_DONTNEED);
}

}  // namespace quern::os
