// The table of workloads.
#pragma once

#include <memory>
#include <vector>

#include "harness/testbed/workload.h"

namespace quern::harness {

using MakeWorkload = std::unique_ptr<Workload> (*)(const Script&);
// Returns those that the plan has switched on, in the order in which they take each step.
std::vector<MakeWorkload> workloads_of(const RunPlan& plan);

}  // namespace quern::harness
