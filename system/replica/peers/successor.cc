#include "system/replica/peers/successor.h"

#include <set>
#include <tuple>

namespace quern::replica {

namespace {

bool can_lead(const Successor& one, size_t voters) {
    return one.answers && one.caught_up && !one.recovering && !one.lacks_time && one.voters_in_reach > voters / 2;
}

}  // namespace

NodeId best_connected(const std::vector<Successor>& successors, size_t own_reach, bool own_fast_majority) {
    NodeId best;
    std::tuple most{own_fast_majority, own_reach};
    for (const Successor& one : successors) {
        if (one.recovering || !one.answers || one.disk_full || one.lacks_time) continue;
        const std::tuple rank{one.has_fast_majority, one.voters_in_reach};
        if (rank <= most) continue;
        best = one.node;
        most = rank;
    }
    return best;
}

NodeId most_complete(const std::vector<Successor>& successors) {
    NodeId best;
    std::tuple<bool, bool, LogIndex> merits;
    for (const Successor& one : successors) {
        // A node without a time can pass the group on. One that is behind may never catch up with a failing leader.
        const bool ready = one.caught_up && !one.disk_full;
        const std::tuple its{ready, ready && !one.lacks_time, one.match};
        if (best && its <= merits) continue;
        best = one.node;
        merits = its;
    }
    return best;
}

NodeId with_room(const std::vector<Successor>& successors, size_t voters) {
    const Successor* best = nullptr;
    for (const Successor& one : successors) {
        if (can_lead(one, voters) && !one.disk_full && (best == nullptr || one.match > best->match)) best = &one;
    }
    return best == nullptr ? NodeId{} : best->node;
}

NodeId with_time(const std::vector<Successor>& successors, size_t voters, NodeId tried) {
    if (const NodeId roomy = tried ? NodeId{} : with_room(successors, voters)) return roomy;
    std::set<NodeId> able;
    for (const Successor& one : successors) {
        if (can_lead(one, voters)) able.insert(one.node);
    }
    if (able.empty()) return {};
    const auto next = able.upper_bound(tried);
    return next == able.end() ? *able.begin() : *next;
}

}  // namespace quern::replica
