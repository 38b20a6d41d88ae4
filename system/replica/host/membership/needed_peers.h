// Decides to which nodes a storage node keeps a link. In a large cluster, links between all would cost each node
// thousands of connections and pings. Pure.
#pragma once

#include <optional>
#include <set>

#include "system/replica/host/registry/cluster_view.h"

namespace quern::replica {

// Returns the nodes that share a group with `self`, and those of group 0. Returns nothing if it needs all: the cluster
// has no more than `linked_nodes_min`, this node has group 0 itself, or it does not know where that is.
inline std::optional<std::set<NodeId>> needed_peers(const ClusterView& view, NodeId self, size_t linked_nodes_min) {
    const auto present = std::ranges::count_if(
        view.nodes(), [](const auto& node) { return node.second.state != metadata::NodeStateKind::removed; });
    const metadata::GroupRecord* catalogue = view.group(metadata_group);
    if (std::cmp_less_equal(present, linked_nodes_min) || catalogue == nullptr ||
        metadata::has(catalogue->held, self)) {
        return std::nullopt;
    }
    std::set<NodeId> peers;
    for (const auto& [id, group] : view.groups()) {
        if (id == metadata_group || metadata::has(group.held, self)) peers.insert(group.held.begin(), group.held.end());
    }
    return peers;
}

}  // namespace quern::replica
