// The life of a cluster of real nodes under load. Three nodes in three zones carry some queues; three more join; the
// load doubles; a disk is wiped under its running node; a zone is cut off; the load falls, and the first three leave.
// A further queue keeps its messages leased from beginning to end.
#pragma once

#include "harness/chaos/loaded_cluster.h"

namespace quern::harness::chaos {

struct GrowOptions {
    uint32_t rate = 20'000;  // messages a second at first
    uint32_t queues = 4;     // that carry the first rate together, each in a group of its own
    uint32_t size_bytes = 1'024;
    int64_t seconds = 15;  // of each phase, or until its change has ended
    // Without this flag, every phase must carry a quarter of its own rate, or of the first if that is less. With it,
    // all but the one of the cut must carry nine tenths of their own, and the queues that they leave untouched must keep
    // the p99 of the first within twice, or 20 ms. A phase of change leaves few of them untouched unless there are many.
    bool judge_speed = false;
};

// Prints a line for each phase. What went wrong is in the cluster's failures.
void run_grow_job(LoadedCluster& cluster, const GrowOptions& options);

}  // namespace quern::harness::chaos
