// The newest log segment of a machine whose node does not run, for faults that strike a chosen batch.
#pragma once

#include <optional>

#include "sim/world/machine.h"
#include "system/storage/wal/wal_parse.h"
#include "system/storage/watermark.h"

namespace quern::harness {

struct RestingLog {
    sim::InodeRef file;
    storage::ParsedSegment segment;  // has at least one batch

    // Returns nothing unless the segment is sound, all of it is durable, and no write behind its last batch was begun.
    static std::optional<RestingLog> of(sim::Machine& machine);
    // Turns these bytes back into the zeros that a spare segment holds. They begin at a sector.
    void blank(uint64_t offset_bytes, uint64_t size_bytes) const;
    // Turns one bit of the file around.
    void flip(uint64_t bit) const;
};

// Sets the watermark of a stopped node back to `end`, and removes the commits from it.
void lower_watermark(sim::Machine& machine, const storage::WalEnd& end);

}  // namespace quern::harness
