#include "system/node/host_departure.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/node/departure.h"
#include "system/replica/group/group_replica.h"

namespace quern::node {

namespace {

constexpr const char* catalogue_unread = "the node has not read the catalogue yet";

// Returns the nodes on the host of `self`, itself included; none while the catalogue is not known.
metadata::Nodes nodes_beside(const replica::ClusterView& view, NodeId self) {
    metadata::Nodes nodes;
    const metadata::NodeRecord* own = view.node(self);
    if (own == nullptr || view.groups().empty()) return nodes;
    for (const auto& [id, node] : view.nodes()) {
        if (node.host == own->host) nodes.push_back(id);
    }
    return nodes;
}

}  // namespace

std::string reason_host_not_drained(const replica::ClusterView& view, NodeId self) {
    const metadata::Nodes here = nodes_beside(view, self);
    if (here.empty()) return catalogue_unread;
    for (const NodeId id : here) {
        const metadata::NodeRecord& node = *view.node(id);
        if (node.state == metadata::NodeStateKind::active) {
            return fmt::format("node {} is active; `quern cluster drain {}` empties the host", id.value, node.host);
        }
        const auto held = std::ranges::count_if(
            view.groups(), [id](const auto& group) { return metadata::has(group.second.held, id); });
        if (held > 0) return fmt::format("node {} still holds {} of the cluster's groups", id.value, held);
    }
    return {};
}

std::string reason_host_is_needed(const replica::ClusterView& view, NodeId self, const metadata::Survey& survey) {
    const metadata::Nodes here = nodes_beside(view, self);
    if (here.empty()) return catalogue_unread;
    const auto is_here = [&](NodeId node) { return metadata::has(here, node); };
    for (const auto& [id, group] : view.groups()) {
        if (std::ranges::none_of(group.members(), is_here)) continue;
        // Only its own log says who votes in a group that moves, and this node may have no replica of it.
        if (!group.target.empty()) return fmt::format("group {} is moving; `quern cluster plan` shows it", id.value);
    }
    return reason_needed(survey, here);
}

std::string reason_own_host_not_drained(const replica::ReplicaHost& node) {
    return reason_host_not_drained(node.view(), node.self());
}

std::string reason_own_host_not_safe_to_stop(const replica::ReplicaHost& node, const metadata::Survey& survey) {
    const std::string reason = reason_host_is_needed(node.view(), node.self(), survey);
    return reason.empty() ? reason_not_safe_to_stop(node, survey) : reason;
}

}  // namespace quern::node
