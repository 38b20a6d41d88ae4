// One run: takes a plan and returns a verdict. The cluster starts without faults. Clients work while faults strike.
// Then a core of machines heals while the rest stays as broken as it is: everything that was asked must be answered,
// the queues are drained, and the replicas of the core must agree.
#pragma once

#include <string>

#include "harness/audit/run_options.h"
#include "harness/plan/run_plan.h"

namespace quern::harness {

RunResult run(const RunPlan& plan, RunOptions options = {});

// How far the run of this process has come. A signal handler may ask.
struct RunProgress {
    bool in_events = false;  // false: no run, or the harness is at work between events; the rest is 0 then
    uint64_t events = 0;
    int64_t simulated_ns = 0;
};
RunProgress run_progress();

// Runs both plans, or one plan twice, and compares the runs. Returns the first event at which they differ and what
// came before it; empty if there is no difference.
std::string first_difference(const RunPlan& one, const RunPlan& other);

}  // namespace quern::harness
