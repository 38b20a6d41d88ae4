// Decides where groups should be. The leader of group 0 calls it, and proposes what it returns; each of these commands
// names the version on which it was decided. Pure; integers only.
//
// It lowers one cost, whose parts are compared like those of a version number: replicas that are missing or on nodes
// that are not active; pairs of a group's replicas on one host; pairs in one zone; nodes that are more than 80 % full;
// the squares of the nodes' loads; the squares of how many replicas each node has. Targets count, not replicas, so a
// move under way is a move made, and none is ever worth taking back. Leaders are spread by the last two parts.
#pragma once

#include <map>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "system/metadata/command.h"
#include "system/metadata/evidence.h"
#include "system/metadata/load.h"

namespace quern::metadata {

// What the planner knows of a node beside its record.
struct NodeReport {
    int64_t silent_ms = 0;  // 0: it answers; otherwise for how long no node has heard it
    bool has_room = true;   // for further replicas
    Impairments impairments = 0;
    bool operator==(const NodeReport&) const = default;
};

struct PlannerInput {
    ClusterRecord settings;
    std::vector<NodeRecord> nodes;         // by id
    std::vector<GroupRecord> groups;       // by id; none that has ended
    std::map<NodeId, NodeReport> reports;  // of each storage node that was not removed
    Loads loads;
    std::set<GroupId> moved_lately;  // these do not move for their load
    std::set<GroupId> handed_over_lately;
    std::set<NodeId> failed_to_lead;        // lately and repeatedly; these are offered no leadership
    std::set<NodeId> stalled_lately;        // as newcomers; these get only replicas that no other node can take
    size_t groups_received_at_once = 2;     // by one node
    int64_t newcomer_patience_ms = 60'000;  // a node that is silent for so long is taken out of a target
    size_t queues = 0;                      // active ones
};

struct Plan {
    struct Step {
        std::variant<SetNodeState, SetTarget, MoveQueue, CreateGroup, EndGroup, AddPart, ClosePart, EndPart> command;
        std::string text;  // says what and why, for people
    };
    std::vector<Step> steps;         // they can be proposed together
    std::vector<std::string> waits;  // what should be done and cannot, each with its reason
};

Plan make_plan(const PlannerInput& input);

struct HandOver {
    GroupId group;
    NodeId from;
    NodeId to;
    std::string text;
};
// Returns changes of leaders that even out the nodes' work; each node gives one group at most (planner_leaders.cc).
std::vector<HandOver> plan_leaders(const PlannerInput& input);

// Returns how many voters the group should have. That never depends on who answers.
size_t voters_wanted(const PlannerInput& input, GroupId group);

// Returns "1, 2, 5".
std::string nodes_text(const Nodes& nodes);

}  // namespace quern::metadata
