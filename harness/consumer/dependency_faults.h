// Lists the faults to try at the calls that workers made to their dependencies in a run without faults.
#pragma once

#include <string>
#include <vector>

#include "harness/consumer/run_result.h"

namespace quern::harness::consumer {

// A kind of fault, with one rule for each event that it can be keyed to, in the order of the run.
struct FaultFamily {
    std::string name;  // of its fixed scenario; empty: only seeds use it
    uint32_t weight = 1;
    std::vector<Rule> rules;
};

struct DependencyFaults {
    // One for each distinct call and each action, with the actions that find the most bugs first.
    std::vector<FaultFamily> families;
    size_t calls_left_out = 0;  // that have no fixed scenario, because there are too many
};
DependencyFaults dependency_faults(const std::vector<Event>& events);

}  // namespace quern::harness::consumer
