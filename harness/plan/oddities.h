// Finds lines of a plan that can be read, but will hardly do what their writer meant. A run that does nothing passes.
#pragma once

#include <string>
#include <vector>

#include "harness/plan/run_plan.h"

namespace quern::harness {

// Returns a sentence for each.
std::vector<std::string> oddities(const RunPlan& plan);

}  // namespace quern::harness
