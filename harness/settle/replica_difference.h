// Compares what replicas hold once they have had time to agree (L6).
#pragma once

#include <string>
#include <vector>

#include "sim/cluster.h"

namespace quern::harness {

// True if the group is on its way to a target, and this node is neither in that nor a member any more: a learner whose
// copy was cancelled, or a voter that left for an earlier target. The node is sent nothing more, and erases what it has
// only when the group settles. L29 judges whether the group may wait.
bool is_cancelled_copy(sim::Cluster& cluster, const replica::ReplicaHost& host, GroupId group);

// Returns the first difference between replicas of one group on these machines: all of them run, have applied the same
// entries and hold equal states. Empty: they do.
std::string replica_difference(sim::Cluster& cluster, const std::vector<sim::Machine*>& machines);

}  // namespace quern::harness
