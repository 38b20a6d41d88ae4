// Which node of the cluster's status is which member of a directory of `quern dev`. The address tells, since a node
// that has lost its data comes back there under a new id.
#pragma once

#include "system/cli/dev/dev_files.h"
#include "system/wire/client_messages.h"

namespace quern::cli {

// Returns the last node that has joined at the member's address, also if it was removed; null if none has yet.
const wire::ClusterStatusResponse::Node* node_of_member(const DevCluster& cluster,
                                                        const wire::ClusterStatusResponse& status, uint32_t number);
// Returns the number of the member that has this id now; 0 if none has.
uint32_t member_with_id(const DevCluster& cluster, const wire::ClusterStatusResponse& status, NodeId id);
// Returns the members' addresses for clients, with commas between them.
std::string endpoints_text(const DevCluster& cluster);

}  // namespace quern::cli
