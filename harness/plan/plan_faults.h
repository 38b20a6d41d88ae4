// Draws the faults of a plan whose cluster and length are settled.
#pragma once

#include "harness/plan/run_plan.h"

namespace quern::harness {

// At most 15 short faults.
void add_moderate_faults(RunPlan& plan, const SwarmWeights& towards);
// Faults of random kinds, or a storm of one sort, over the whole run. Some seeds get none.
void add_basic_faults(RunPlan& plan, const SwarmWeights& towards);
// The same with at least one fault, and with faults by role, late responses, lost syncs and evicted sessions. Most
// plans keep a stretch without faults, in which every call is checked strictly.
void add_swarm_faults(RunPlan& plan, const SwarmWeights& towards);
// Lets two initial members start on each other's disks for a while, in a quarter of the plans. Both must refuse.
void add_disk_swap(RunPlan& plan);

// Makes clients give up so soon that an election outlasts their calls.
void hurry_clients(RunPlan& plan, int64_t request_timeout_ms);

}  // namespace quern::harness
