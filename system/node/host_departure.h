// Says whether all storage nodes of a host may be stopped together, for a while or for good. Any of them can answer,
// since it goes by the catalogue's records. Nodes are on one host if their records name the same (ADR 8).
#pragma once

#include <string>

#include "system/metadata/health.h"
#include "system/replica/host/host.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::node {

// All return the reason why not; empty if it is so.

// No node of the host of `self` is active, and none holds anything of any group.
std::string reason_host_not_drained(const replica::ClusterView& view, NodeId self);
// Each group with a replica on that host is settled, and each group can serve without the host.
std::string reason_host_is_needed(const replica::ClusterView& view, NodeId self, const metadata::Survey& survey);

// These ask for the host of a running node.
std::string reason_own_host_not_drained(const replica::ReplicaHost& node);
std::string reason_own_host_not_safe_to_stop(const replica::ReplicaHost& node, const metadata::Survey& survey);

}  // namespace quern::node
