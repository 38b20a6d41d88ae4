// Decides which nodes hold the replicas of a group. Pure; the composition root uses the same functions for group 0,
// which runs before the catalogue knows it.
#pragma once

#include "system/metadata/types.h"

namespace quern::metadata {

// Returns the nodes of a group. Group 0 begins on all storage nodes, since it runs before anybody can choose. Others round robin:
// group g on `replication` of them, starting at the one with index g mod n in the order of ids; on all of them if there
// are fewer. Sorted.
std::vector<NodeId> place_replicas(GroupId group, const std::vector<NodeRecord>& nodes, uint32_t replication);

// Returns the incarnation of a group that is made at bootstrap.
Uuid group_incarnation(Uuid seed, GroupId group);

}  // namespace quern::metadata
