// Judges what must have happened once a core of the cluster is sound again (L1, L7–L9 of docs/testing/invariants.md). The callers
// measure the figures. Times are nanoseconds of the run.
#pragma once

#include <string>

#include "harness/history/verdict.h"

namespace quern::harness::liveness_rules {

// L1: sends go on soon after a leader was lost while all else was well.
void sends_go_on(int64_t pause_ns, int64_t bound_ns, int64_t at_ns, Verdict& verdict);

struct Space {
    std::string where;
    uint64_t retained_bytes = 0;  // logs, snapshots and bodies on the disk
    uint64_t live_bytes = 0;      // of messages that exist
    uint64_t fixed_bytes = 0;     // an empty node may keep this much in segments and snapshots
};
// L7: a node's disk retains at most three times its live bytes, plus the fixed part.
void disk(const Space& space, int64_t at_ns, Verdict& verdict);

// L8: after a backlog is gone, memory is at most a quarter above what it was before.
void memory(const std::string& where, uint64_t before_bytes, uint64_t after_bytes, int64_t at_ns, Verdict& verdict);

// L9: once a disk has room again, sends that were refused for lack of it succeed within `within_ns`.
void resumed(int64_t freed_ns, int64_t sent_ns, int64_t within_ns, Verdict& verdict);

}  // namespace quern::harness::liveness_rules
