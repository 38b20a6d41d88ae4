// Tells an autoscaler how many storage nodes the cluster should have. More are wanted at once, when the nodes are more
// than 60 % busy or 70 % full on average. Fewer are wanted only after the rest would have been below 50 % of both for a
// long time, and never fewer than there are replicas of a group, or zones. Pure; integers only.
#pragma once

#include <map>

#include "system/metadata/planner.h"

namespace quern::metadata {

class Demand {
public:
    // Takes a round of reports. `now_ms` never goes back.
    Capacity take(const PlannerInput& input, int64_t now_ms, int64_t patience_ms);

private:
    // For each number of nodes below the present one: since when it would have been enough.
    std::map<uint64_t, int64_t> enough_since_ms_;
};

}  // namespace quern::metadata
