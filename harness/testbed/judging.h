// Judges the history of a run, once it is over.
#pragma once

#include <vector>

#include "harness/checkers/checkers.h"
#include "harness/testbed/test_bed.h"

namespace quern::harness {

inline bool has_usual_limits(const RunPlan& plan) { return plan.limits == RunPlan{}.limits; }
bool has_little_memory(const RunPlan& plan);
bool has_small_catalogue(const RunPlan& plan);
inline bool has_quick_hardware(const RunPlan& plan) { return plan.latency_us + plan.sync_us <= 2'000; }
// True if nothing is in the way of clients. `faults` are those of the plan and those that its aims have
// made so far.
bool undisturbed_before_drill(const RunPlan& plan, const std::vector<sim::Fault>& faults);

// True if the plan's limits alone can make a request time out.
bool has_slow_limits(const RunPlan& plan);

// True if a balancer gets so few changes of the catalogue in an answer, and over so slow a link, that callers can make
// them faster. A request that needs the newest catalogue then waits until they pause.
bool has_narrow_watch(const RunPlan& plan);

// True if a fault may have made this machine's timers late.
bool timers_may_be_late(const sim::Machine& machine, const std::vector<sim::Fault>& faults);

// True if bytes are corrupted for good on links of a running storage node outside the core. Each bad frame ends a
// connection, which is then made again.
bool links_come_and_go(TestBed& bed, const std::vector<sim::Fault>& faults, const std::vector<sim::Machine*>& core);

// Returns what checkers must know of a run with this plan, in which these faults could strike.
CheckOptions check_options(const RunPlan& plan, const std::vector<sim::Fault>& faults);

// Checks the history against all invariants of clients, and each answer against the model of its group. Violations go
// into the verdict.
void judge_history(TestBed& bed, const std::vector<sim::Fault>& faults);

}  // namespace quern::harness
