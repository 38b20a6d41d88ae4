// Decides which parts of one file leave the page cache. A backlog is written once and read once, so caching it only
// makes the kernel find a fresh page for every block, and pushes out what other programs need. Pages that are released
// right behind a sequential writer or reader are reused at once. Pure; private to this module.
#pragma once

#include <cstdint>

namespace quern::os {

struct FileRange {
    uint64_t from_bytes = 0;
    uint64_t to_bytes = 0;

    bool empty() const { return from_bytes >= to_bytes; }
};

class CacheRelease {
public:
    // Ranges begin and end at multiples of this, since the kernel keeps a large folio that a range covers in part.
    static constexpr uint64_t step_bytes = 2 << 20;
    // So much stays cached behind a reader, whose requests need not be in order.
    static constexpr uint64_t lag_bytes = 2 * step_bytes;

    // Notes a write that is not durable yet.
    void written(uint64_t offset_bytes, uint64_t size_bytes);
    // Returns what to release after a sync that begins now.
    FileRange syncing();
    // Notes a read, and returns what to release: what a reader has passed, if it took at least half of it. No range is
    // returned twice unless it was written in between, so what is read again stays cached.
    FileRange read(uint64_t offset_bytes, uint64_t size_bytes);

private:
    FileRange written_;        // since the last release
    FileRange passed_;         // by the reader since the last release
    uint64_t read_bytes_ = 0;  // within passed_
    uint64_t released_end_bytes_ = 0;
};

// Asks the kernel to drop the range's clean pages. It is a hint, so errors are ignored.
void release_cached(int file, FileRange range);

}  // namespace quern::os
