// Remembers which groups the planner has disturbed lately, and at which nodes a copy has stalled, so that it leaves them
// alone for a while. Pure.
#pragma once

#include <map>

#include "system/base/tuning.h"
#include "system/metadata/planner/planner.h"

namespace quern::replica {

class GroupRests {
public:
    void moves(GroupId group, Instant now) { moved_[group] = now; }
    void changes_leader(GroupId group, Instant now) { handed_over_[group] = now; }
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
    }

private:
    std::map<GroupId, Instant> moved_;
    std::map<GroupId, Instant> handed_over_;
    std::map<NodeId, Instant> stalled_;
};

}  // namespace quern::replica
