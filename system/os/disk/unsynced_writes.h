// Tracks which of a file's plain writes may not be durable yet, so that a durable write knows whether syncing its own
// bytes is enough. Counts submissions; loop thread only.
#pragma once

#include <algorithm>
#include <cstdint>

namespace quern::os {

class UnsyncedWrites {
public:
    void submitted() { ++submitted_; }
    void completed() { ++completed_; }

    // True if every plain write so far is durable.
    bool none() const { return durable_ == submitted_; }
    // Call this when a sync of the whole file starts, and pass the result to synced() if it succeeds. A write under way
    // may miss the sync; then the sync proves nothing new.
    uint64_t covered_by_sync() const { return completed_ == submitted_ ? submitted_ : durable_; }
    void synced(uint64_t covered) { durable_ = std::max(durable_, covered); }

private:
    uint64_t submitted_ = 0;
    uint64_t completed_ = 0;
    uint64_t durable_ = 0;
};

}  // namespace quern::os
