// The steps that `quern cluster` and `quern dev` take to change the members of a cluster.
#pragma once

#include <functional>

#include "system/cli/session.h"

namespace quern::cli {

constexpr Duration look_interval = Duration::milliseconds(250);
// The balancer that answers may not have heard of a change for so long.
constexpr Duration change_known_within = Duration::seconds(3);
// One status misses a node that stalls for a second, or whose link to the balancer is being made.
constexpr Duration silent_when_gone = Duration::seconds(5);

Result<wire::ClusterStatusResponse> ask_cluster_status(Session& session);
// Asks for a status with an observation. If a balancer of the first release gives none, the other endpoints are tried.
Result<wire::Response> ask_to_observe(Session& session, const metadata::Look& look);
// Returns a status with an observation. A cluster of an earlier version gives none; that is an error if it is `needed`.
Result<wire::ClusterStatusResponse> observe_cluster(Session& session, const metadata::Look& look, bool needed = true);
// Returns a status in which a suspect is not reachable only if it stays silent for `silent_when_gone`. Returns as soon
// as one suspect answers. One that lists no suspect is returned after `change_known_within`.
Result<wire::ClusterStatusResponse> ask_who_is_gone(Session& session,
                                                    const std::function<bool(const metadata::NodeRecord&)>& is_suspect);
// Makes a request that changes a node or a setting. The cluster's refusals say themselves what to do next.
Result<void> change_cluster(Session& session, wire::Operation operation);
inline Result<void> set_node_state(Session& session, metadata::SetNodeState change) {
    return change_cluster(session, wire::SetNodeStateRequest{change});
}

// Waits until no group has data on the node, or with `gone` until none needs it. Prints each change of how far that has
// come, and of what it waits for, unless `quiet`. Fails if the node becomes active again.
Result<void> wait_until_empty(Session& session, NodeId node, bool gone, bool quiet);

}  // namespace quern::cli
