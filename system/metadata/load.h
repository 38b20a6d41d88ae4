// What nodes report to the planner of their load, and what it concludes for the size of the cluster. None of this is
// stored or replicated. Shares are in thousandths of one core, and rates are averages of about a minute.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "system/metadata/types.h"

namespace quern::metadata {

struct QueueLoad {
    QueueId id;
    uint64_t work = 0;  // its part of the group's
    bool fits_a_move = false;
    bool operator==(const QueueLoad&) const = default;
};

// A group, as its leader sees it.
struct GroupLoad {
    static constexpr size_t busiest_max = 4;

    GroupId id;
    uint64_t bytes = 0;  // of its messages' bodies
    uint64_t messages = 0;
    uint64_t work = 0;    // in a second: commands, and KiB of them. It is the same on each replica
    Nodes fit_to_lead{};  // the other voters that could lead it as well
    std::vector<QueueLoad> busiest{};
    Nodes stalled{};  // newcomers whose copies have stood still for a minute
    bool operator==(const GroupLoad&) const = default;
};

struct NodeLoad {
    uint32_t busy = 0;  // the share of time in which its loop works
    uint64_t free_bytes = 0;
    uint64_t free_messages = 0;  // for which its memory has room
    std::vector<GroupLoad> led{};
    bool operator==(const NodeLoad&) const = default;
};

// The reports that the planner has.
struct Loads {
    struct Group {
        NodeId leader;  // 0: the report is of an earlier round
        GroupLoad load;
    };
    std::map<NodeId, NodeLoad> nodes;  // those that answered in the last round, without `led`
    std::map<GroupId, Group> groups;

    // Takes the answers of a round. Numbers that cannot be true are cut down, so that no sum overflows.
    void take(std::map<NodeId, NodeLoad> answers);
    const GroupLoad* of(GroupId group) const;  // null: no leader has reported it
};

// The signals for an autoscaler.
struct Capacity {
    uint32_t nodes_wanted = 0;  // active storage nodes
    std::string reason{};       // for people
    std::map<NodeId, uint32_t> busy{};
    // Pure balancers: how many there should be, and how many there are. Both are 0 while that is not known.
    uint32_t balancers_wanted = 0;
    uint32_t balancers = 0;
    bool operator==(const Capacity&) const = default;
};

}  // namespace quern::metadata
