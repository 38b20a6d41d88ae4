// Judges the history of a run, once it is over.
#pragma once

#include <vector>

#include "harness/checkers/checkers.h"
#include "harness/run/test_bed.h"

namespace quern::harness {

// Returns what checkers must know of a run with this plan, in which these faults could strike.
CheckOptions check_options(const RunPlan& plan, const std::vector<sim::Fault>& faults);

// Checks the history against all invariants of clients, and each answer against the model of its group. Violations go
// into the verdict.
void judge_history(TestBed& bed, const std::vector<sim::Fault>& faults);

}  // namespace quern::harness
