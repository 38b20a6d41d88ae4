// Decides how many data groups there are, and which queues move between them. Like planner.h it is pure, and its
// commands name what they were decided on.
//
// There are 2 to 16 groups for each active node, but none is made unless there are more queues than groups. A queue
// moves to empty a group that ends, or out of a group that makes up half of its leader's load. Such a move lowers the
// sum of the squares of the groups' work, so none is ever worth taking back.
#pragma once

#include "system/metadata/planner/planner.h"

namespace quern::metadata {

// What the planner knows of queues. It never looks at all of them.
struct QueuePicture {
    struct Group {
        size_t queues = 0;
        bool is_named = false;  // by any queue's record
        bool rests = false;     // a queue is coming or going, or did so lately: the reports do not show that yet
    };
    struct Queue {
        std::string name;
        GroupId group;
        CatalogueVersion version;
        std::vector<GroupId> of_its_parts{};  // it does not go there while another group may take it
    };
    std::map<GroupId, Group> groups;  // the data groups of the input
    // Those that may move, of the busiest queues and of the queues of groups that end.
    std::map<QueueId, Queue> queues;
    GroupId next_group;
};

// Returns how many groups are missing; a negative number: so many are too many.
int64_t groups_missing(const PlannerInput& input);
// Makes some of the groups that are missing, or begins to end one (planner_groups.cc).
void plan_group_count(const PlannerInput& input, const QueuePicture& picture, Plan& plan);
// Moves queues, and ends groups that have become empty (planner_queues.cc).
void plan_queue_moves(const PlannerInput& input, const QueuePicture& picture, Plan& plan);

}  // namespace quern::metadata
