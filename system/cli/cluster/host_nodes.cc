#include "system/cli/cluster/host_nodes.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "system/cli/job/cluster_level.h"

namespace quern::cli {

namespace {

using ClusterStatus = wire::ClusterStatusResponse;
using NodeState = metadata::NodeStateKind;

Failure refuse_host(ErrorCode code, std::string text) { return fail(Error(code, std::move(text)).with_advice()); }

// The cluster removes such a node by itself.
bool is_replaced(const ClusterStatus& status, const metadata::NodeRecord& node) {
    return node.state == NodeState::lost && std::ranges::any_of(status.nodes, [&](const ClusterStatus::Node& other) {
               return other.record.id > node.id && other.record.state != NodeState::removed &&
                      other.record.has_address_of(node);
           });
}

Result<void> check_host_drain(const ClusterStatus& status, const std::string& host) {
    size_t leaving = 0;
    size_t staying = 0;
    std::set<std::string> hosts;
    for (const ClusterStatus::Node& node : status.nodes) {
        if (!node.record.storage || node.record.state != NodeState::active) continue;
        ++(node.record.host == host ? leaving : staying);
        hosts.insert(node.record.host);
    }
    if (leaving == 0) return {};
    if (!status.settings && feature_level_of(status)) return fail(ErrorCode::unavailable, why_no_settings(status));
    if (!status.settings) return fail(ErrorCode::unavailable, "the leader of the metadata group does not answer");
    const uint32_t replication = status.settings->replication;
    if (staying >= replication && hosts.size() == replication) {
        return refuse_host(ErrorCode::invalid_argument,
                           fmt::format("replication is {}, and without host {} only {} would be left, so replicas "
                                       "would share a host: add a host first, or drain the nodes by id",
                                       replication, host, hosts.size() - 1));
    }
    if (staying >= replication) return {};
    return refuse_host(ErrorCode::invalid_argument,
                       fmt::format("replication is {}, and without host {} only {} of the nodes would stay active: add "
                                   "nodes on other hosts first",
                                   replication, host, staying));
}

Result<void> check_node_of_host(const ClusterStatus& status, const ClusterStatus::Node& node, HostChange change) {
    const bool holds = node.record.state == NodeState::active || status.groups_on(node.record.id) > 0;
    const char* obstacle = nullptr;
    if (change == HostChange::remove_lost && node.reachable) obstacle = "answers, so the host is not lost";
    if (change == HostChange::remove && holds) obstacle = "is not drained";
    if (obstacle == nullptr) return {};
    return refuse_host(
        ErrorCode::invalid_argument,
        fmt::format("node {0} of host {1} {2}: run `quern cluster drain {1} --wait` first{3}", node.record.id.value,
                    node.record.host, obstacle, node.reachable ? "" : ", or add --lost if it is gone for good"));
}

}  // namespace

Result<metadata::Nodes> nodes_to_change(const ClusterStatus& status, const std::string& host, HostChange change) {
    metadata::Nodes nodes;
    bool known = false;
    for (const ClusterStatus::Node& node : status.nodes) {
        if (node.record.host != host) continue;
        const bool removed = node.record.state == NodeState::removed;
        known = known || !removed || change == HostChange::remove || change == HostChange::remove_lost;
        if (removed || is_replaced(status, node.record)) continue;
        const bool needs_it_alive = change == HostChange::drain || change == HostChange::undrain;
        if (needs_it_alive && node.record.state == NodeState::lost) continue;
        if (Result<void> fit = check_node_of_host(status, node, change); !fit) return fail(std::move(fit.error()));
        nodes.push_back(node.record.id);
    }
    if (!known) {
        return refuse_host(
            ErrorCode::not_found,
            fmt::format("no node is on host {}; write it as `quern cluster status` does, without a port", host));
    }
    if (change != HostChange::drain) return nodes;
    if (Result<void> enough = check_host_drain(status, host); !enough) return fail(std::move(enough.error()));
    return nodes;
}

}  // namespace quern::cli
