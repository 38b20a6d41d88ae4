// Remembers which groups the planner has disturbed lately, and at which nodes a copy has stalled or leadership
// transfers have failed, so that it leaves them alone for a while. Pure.
#pragma once

#include <algorithm>
#include <map>

#include "system/base/tuning.h"
#include "system/metadata/planner/planner.h"

namespace quern::replica {

class GroupRests {
public:
    void moves(GroupId group, Instant now) { moved_[group] = now; }
    void changes_leader(GroupId group, NodeId to, Instant now) {
        handed_over_[group] = now;
        Transfers& transfers = unconfirmed_[to];
        transfers = {group, now, transfers.rounds + (transfers.last_round == round_ ? 0 : 1), round_};
    }
    // Call it once a round. Forgets the transfers to each node whose last one has succeeded.
    void note_leaders(const metadata::Loads& loads) {
        ++round_;
        std::erase_if(unconfirmed_, [&loads](const auto& one) {
            const auto report = loads.groups.find(one.second.last_group);
            return report != loads.groups.end() && report->second.leader == one.first;
        });
    }
    void stalls(NodeId newcomer, Instant now) { stalled_[newcomer] = now; }
    // Names the groups and nodes that still rest.
    void add_to(metadata::PlannerInput& input, Instant now, const Tuning& tuning) const {
        for (const auto& [group, at] : moved_) {
            if (now - at < tuning.moved_group_rest) input.moved_lately.insert(group);
        }
        for (const auto& [node, at] : stalled_) {
            if (now - at < tuning.moved_group_rest) input.stalled_lately.insert(node);
        }
        for (const auto& [group, at] : handed_over_) {
            if (now - at < tuning.leader_rest) input.handed_over_lately.insert(group);
        }
        // A node that keeps up with the log can still be too slow to win an election, and each attempt interrupts a group.
        for (const auto& [node, transfers] : unconfirmed_) {
            const int doublings = std::min(transfers.rounds - tolerated_rounds, doublings_max);
            if (doublings >= 0 && now - transfers.last < tuning.leader_rest * (int64_t{1} << doublings))
                input.failed_to_lead.insert(node);
        }
    }

private:
    static constexpr int tolerated_rounds = 3;
    static constexpr int doublings_max = 5;

    struct Transfers {
        GroupId last_group;
        Instant last;
        int rounds = 0;  // in which there were any
        uint64_t last_round = 0;
    };

    uint64_t round_ = 1;
    std::map<NodeId, Transfers> unconfirmed_;
    std::map<GroupId, Instant> moved_;
    std::map<GroupId, Instant> handed_over_;
    std::map<NodeId, Instant> stalled_;
};

}  // namespace quern::replica
