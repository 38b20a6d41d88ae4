#include "system/cli/cluster/host_changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/cli/cluster/cluster_members.h"

namespace quern::cli {

namespace {

// The status is one balancer's, which may lag behind the one that the last command met. So a refusal has to last.
Result<metadata::Nodes> checked_nodes(Session& session, const HostOrder& order) {
    const Instant known_by = session.env().clock.now() + change_known_within;
    for (;; session.run_until([] { return false; }, session.env().clock.now() + look_interval)) {
        const Result<wire::ClusterStatusResponse> status =
            order.change == HostChange::remove_lost
                ? ask_who_is_gone(session, [&](const auto& node) { return node.host == order.host; })
                : ask_cluster_status(session);
        if (!status) return fail(status.error());
        Result<metadata::Nodes> nodes = nodes_to_change(*status, order.host, order.change);
        if (nodes || session.env().clock.now() >= known_by) return nodes;
    }
}

Result<void> set_states(Session& session, const metadata::Nodes& nodes, metadata::NodeStateKind state, bool gone) {
    for (const NodeId node : nodes) {
        Result<void> done = set_node_state(session, {node, state, gone});
        if (done) continue;
        if (node != nodes.front()) {
            done.error().detail = fmt::format("the host's nodes before node {} are already {}, but: {}", node.value,
                                              state_name(state), done.error().detail);
        }
        return done;
    }
    return {};
}

Result<void> wait_until_all_empty(Session& session, const metadata::Nodes& nodes, bool gone, bool quiet) {
    for (const NodeId node : nodes) {
        if (Result<void> empty = wait_until_empty(session, node, gone, quiet); !empty) return empty;
    }
    return {};
}

metadata::NodeStateKind state_after(HostChange change) {
    if (change == HostChange::drain) return metadata::NodeStateKind::draining;
    return change == HostChange::undrain ? metadata::NodeStateKind::active : metadata::NodeStateKind::removed;
}

void print_host(const HostOrder& order, const metadata::Nodes& nodes) {
    std::string list;
    for (const NodeId node : nodes)
        list += fmt::format("{}{}", list.empty() ? "" : order.json ? "," : ", ", node.value);
    const std::string_view state = state_name(state_after(order.change));
    // The host is one that the catalogue has, so it has no character that JSON would escape.
    if (order.json) return fmt::print("{{\"host\":\"{}\",\"nodes\":[{}],\"state\":\"{}\"}}\n", order.host, list, state);
    if (nodes.empty()) return fmt::print("host {} has no node to change\n", order.host);
    const std::string sentence =
        order.wait
            ? fmt::format("holds no replicas and can be stopped; `quern cluster remove {}` removes it", order.host)
            : fmt::format("is {}", state);
    fmt::print("host {} (node{} {}) {}\n", order.host, nodes.size() == 1 ? "" : "s", list, sentence);
}

}  // namespace

Result<void> change_host(Session& session, const HostOrder& order) {
    const Result<metadata::Nodes> nodes = checked_nodes(session, order);
    if (!nodes) return fail(nodes.error());
    const bool gone = order.change == HostChange::remove_lost;
    // All nodes change before any is waited for, so that no replica moves to another node of this host.
    Result<void> done =
        set_states(session, *nodes, gone ? metadata::NodeStateKind::lost : state_after(order.change), false);
    if (done && (gone || order.wait)) done = wait_until_all_empty(session, *nodes, gone, order.json);
    if (done && order.wait && order.change == HostChange::drain) {
        const Result<metadata::Nodes> now = checked_nodes(session, order);
        if (!now) return fail(now.error());
        if (!std::ranges::includes(*nodes, *now)) {
            return fail(
                Error(ErrorCode::invalid_argument,
                      fmt::format(
                          "a node joined on host {} in the meantime and may hold replicas: run this command again",
                          order.host))
                    .with_advice());
        }
    }
    if (done && gone) done = set_states(session, *nodes, metadata::NodeStateKind::removed, true);
    if (done) print_host(order, *nodes);
    return done;
}

}  // namespace quern::cli
