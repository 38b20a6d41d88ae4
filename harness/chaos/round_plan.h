// Makes the plan of a round against real nodes from a seed: the simulator's workload, as far as a machine can do it
// in real time, and a schedule of faults that this machine allows.
#pragma once

#include "harness/chaos/member_schedule.h"
#include "harness/plan/run_plan.h"

namespace quern::harness::chaos {

struct RoundPlanOptions {
    uint64_t seed = 1;
    uint32_t nodes = 3;
    int64_t length_ms = 30'000;
    std::set<FaultClass> classes;
    // Segments are so large that a short round removes none. Each snapshot can then be held against its log.
    bool whole_logs = false;
};

// Each node that joins adds a storage machine to the plan, which the other faults may strike as well.
RunPlan make_round_plan(const RoundPlanOptions& options);
std::vector<MemberChange> make_member_changes(const RoundPlanOptions& options);

}  // namespace quern::harness::chaos
