// Measures what a simulated storage node uses, on its disk and in memory, and how much of it is live.
#pragma once

#include "sim/cluster.h"
#include "system/metadata/catalogue.h"

namespace quern::harness {

struct Footprint {
    uint64_t log_bytes = 0;  // WAL segments, spare ones included
    uint64_t snapshot_bytes = 0;
    uint64_t body_bytes = 0;
    uint64_t live_bytes = 0;  // of messages that exist
    uint64_t live_messages = 0;
    uint64_t records = 0;  // the messages, and what else counts toward the memory for them, such as deduplication ids
    // Memory of queues and their messages. Remembered answers to clients are not included, since they stay until the
    // clients acknowledge them, nor are caches of fixed size.
    uint64_t memory_bytes = 0;
    uint64_t disk_bytes() const { return log_bytes + snapshot_bytes + body_bytes; }
};

// Returns zeros if no node runs on the machine.
Footprint footprint_of(sim::Cluster& cluster, const sim::Machine& machine);
// True if messages take three quarters of a node's memory for them. No queue has used up its share before four fifths.
bool is_memory_crowded(sim::Cluster& cluster);
// The same for one node, if it held so many messages more.
bool is_memory_crowded(sim::Cluster& cluster, const sim::Machine& machine, uint64_t more);

// Returns the catalogue of the highest version that a running node has; null if none runs.
const metadata::Catalogue* newest_catalogue(sim::Cluster& cluster);

}  // namespace quern::harness
