// Finds the nodes of a host in the cluster's status, and checks a change for all of them before it is made for the
// first. The cluster judges each node by itself, so it would refuse only when a part is done. Pure.
#pragma once

#include <string>

#include "system/wire/client_messages.h"

namespace quern::cli {

enum class HostChange : uint8_t { drain, undrain, remove, remove_lost };

// Returns the nodes to change, or an error that says what to do. Nodes that were removed or replaced at their address
// are left out, and so are lost ones from `undrain`. To repeat a removal is no error, and changes no node.
Result<metadata::Nodes> nodes_to_change(const wire::ClusterStatusResponse& status, const std::string& host,
                                        HostChange change);

}  // namespace quern::cli
