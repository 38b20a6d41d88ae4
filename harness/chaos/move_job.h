// Moves a queue under load from group to group on real nodes, and measures how long it pauses: the longest time in
// which no message comes to its end.
#pragma once

#include "harness/chaos/loaded_cluster.h"

namespace quern::harness::chaos {

struct MoveOptions {
    uint32_t moves = 100;
    uint32_t rate = 2'000;     // messages of 1 KiB a second
    uint32_t backlog = 1'000;  // messages of 1 KiB that wait in the queue all the time
    int64_t pause_ms_max = 0;  // for the p99; 0: it is not judged
};

// Prints the pauses, and those of as many times without a move. What went wrong is in the cluster's failures.
void run_move_job(LoadedCluster& cluster, const MoveOptions& options);

}  // namespace quern::harness::chaos
