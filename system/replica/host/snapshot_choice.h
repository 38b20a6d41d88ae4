// Decides which groups take a snapshot to free WAL segments on a disk that is short of space. A segment goes only when
// every group has left it, and a snapshot first copies the group's live bodies out of the log. So snapshots of a log
// that is mostly alive would use more space than they free. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "system/base/ids.h"

namespace quern::replica {

struct SnapshotCandidate {
    GroupId group;
    uint64_t unneeded_bytes = 0;        // of the oldest segments, which hold no entries of the group
    uint64_t unneeded_after_bytes = 0;  // the same after a snapshot now
    uint64_t written_bytes = 0;         // by that snapshot
};

struct SnapshotBudget {
    uint64_t free_bytes = 0;
    uint64_t gain_bytes_min = 0;
};

// Returns the groups whose snapshots together fit into the free space, and free the most beyond what they write.
// Returns none if that is less than the least gain. `candidates` has all groups of the node.
std::vector<GroupId> choose_snapshots(std::vector<SnapshotCandidate> candidates, SnapshotBudget budget);

}  // namespace quern::replica
