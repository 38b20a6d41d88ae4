// Finds what is valid in a plan, but will hardly do what its writer meant. A run that does nothing passes. These are
// not errors of parsing, since the shrinker produces such plans.
#pragma once

#include <string>
#include <vector>

#include "harness/plan/run_plan.h"

namespace quern::harness {

// Returns a warning for each line that has no effect, or a surprising one.
std::vector<std::string> oddities(const RunPlan& plan);

// True if the plan has no weights, and no script or scenario that makes requests instead.
bool lacks_workload(const RunPlan& plan);

// Returns why no run of the plan can test anything; empty if one can.
std::string why_nothing_is_tested(const RunPlan& plan);
// The same after its runs, in which `sends` succeeded.
std::string why_nothing_was_tested(const RunPlan& plan, uint64_t sends);

}  // namespace quern::harness
