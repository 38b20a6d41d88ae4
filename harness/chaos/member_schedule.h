// Draws from a seed how the members of a cluster of real nodes change. The simulator has an operator of its own for
// that, so these changes are no part of a plan of faults.
#pragma once

#include <string>
#include <vector>

#include "harness/chaos/schedule.h"

namespace quern::harness::chaos {

// With fewer founders a group would not survive the loss of a disk.
constexpr uint32_t changing_nodes_min = 3;

struct MemberChange {
    FaultClass kind = FaultClass::join;  // join, drain or wipe
    int64_t at_ms = 0;                   // at the earliest, since the clients began
    uint32_t node = 0;                   // the number of its host, which need not be its id

    std::string to_string() const;
    bool operator==(const MemberChange&) const = default;
};

// Returns the changes in the order of time. `options.nodes` found the cluster, and those that join get the next
// numbers. Each allowed kind comes once in fifteen seconds, from one to three times. A drain is left out if fewer than
// `changing_nodes_min` nodes would stay.
std::vector<MemberChange> make_member_schedule(const ScheduleOptions& options);

}  // namespace quern::harness::chaos
