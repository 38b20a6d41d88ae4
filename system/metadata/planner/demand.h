// Tells an autoscaler how many storage nodes the cluster should have. More are wanted at once, when the nodes are more
// than 60 % busy or 70 % full on average. Fewer are wanted only after the rest would have been below 50 % of both for a
// long time, and never fewer than there are replicas of a group, or zones. Pure; integers only.
//
// Pure balancers are judged by the same shares of busy time. Where there are any, at least two are wanted, so that one
// may fail. Their number falls only by load: one that has died is still wanted.
#pragma once

#include <map>

#include "system/metadata/planner/planner.h"

namespace quern::metadata {

class Demand {
public:
    // Takes a round of reports. `now_ms` never goes back.
    Capacity take(const PlannerInput& input, int64_t now_ms, int64_t patience_ms);
    // Takes how busy each pure balancer is, and returns how many are wanted.
    uint32_t take_balancers(const std::vector<uint32_t>& busy, int64_t now_ms, int64_t patience_ms);

private:
    // For each number of nodes below the present one: since when it would have been enough.
    std::map<uint64_t, int64_t> enough_since_ms_;
    uint64_t balancers_wanted_ = 0;
    std::map<uint64_t, int64_t> balancers_enough_since_ms_;  // likewise, below the number that is wanted
};

}  // namespace quern::metadata
