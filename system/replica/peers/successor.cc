#include "system/replica/peers/successor.h"

#include <tuple>

namespace quern::replica {

namespace {

bool can_lead(const Successor& one, size_t voters) {
    return one.answers && one.caught_up && !one.recovering && !one.lacks_time && one.voters_in_reach > voters / 2;
}

// Among those that fit, returns the first with the longest log.
template <typename Fits>
NodeId longest_log(const std::vector<Successor>& successors, Fits fits) {
    const Successor* best = nullptr;
    for (const Successor& one : successors) {
        if (fits(one) && (best == nullptr || one.match > best->match)) best = &one;
    }
    return best == nullptr ? NodeId{} : best->node;
}

}  // namespace

NodeId best_connected(const std::vector<Successor>& successors, size_t own_reach) {
    NodeId best;
    size_t most = own_reach;
    for (const Successor& one : successors) {
        if (one.recovering || !one.answers || one.disk_full || one.lacks_time) continue;
        if (one.voters_in_reach <= most) continue;
        best = one.node;
        most = one.voters_in_reach;
    }
    return best;
}

NodeId most_complete(const std::vector<Successor>& successors) {
    NodeId best;
    std::tuple<bool, bool, LogIndex> merits;
    for (const Successor& one : successors) {
        const std::tuple its{!one.lacks_time, one.caught_up && !one.disk_full, one.match};
        if (best && its <= merits) continue;
        best = one.node;
        merits = its;
    }
    return best;
}

NodeId with_room(const std::vector<Successor>& successors, size_t voters) {
    return longest_log(successors, [voters](const Successor& one) { return can_lead(one, voters) && !one.disk_full; });
}

NodeId with_time(const std::vector<Successor>& successors, size_t voters) {
    if (const NodeId roomy = with_room(successors, voters)) return roomy;
    return longest_log(successors, [voters](const Successor& one) { return can_lead(one, voters); });
}

}  // namespace quern::replica
