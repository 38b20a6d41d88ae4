// Checks that groups need no more than a majority of each voter set in their logs, also during a membership change (L38).
#pragma once

#include "harness/testbed/supervisor.h"

namespace quern::harness {

// Ends the faults, heals as few storage nodes as those majorities need, and kills the others. They stay down until every
// group has a leader, has committed its whole log and has left any joint configuration, or the verdict is given.
// Returns true if every group has such a quorum then, so that clients must be served.
bool check_bare_quorum(TestBed& bed, FaultInjector& faults, Supervisor& supervisor);
// Demands the same of one group in a healed cluster, if it has such a quorum without `absent` and any damaged disk.
void check_progress_without(TestBed& bed, FaultInjector& faults, Supervisor& supervisor, GroupId group,
                            const sim::Machine& absent);

}  // namespace quern::harness
