// Says whether a storage node may be stopped, for a while or for good. Scripts and orchestrators ask before they do.
#pragma once

#include <string>

#include "system/replica/host/host.h"

namespace quern::node {

// Both return the reason why not; empty if it is so.

// The node is not active, and holds nothing of any group.
std::string reason_not_drained(const replica::ReplicaHost& host);
// Each group that the node votes in has a leader, and keeps a majority of voters that are ready without this node.
std::string reason_not_safe_to_stop(const replica::ReplicaHost& host);

}  // namespace quern::node
