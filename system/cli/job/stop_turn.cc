#include "system/cli/job/stop_turn.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/cli/job/cluster_level.h"

namespace quern::cli {

namespace {

using StopStatus = wire::ClusterStatusResponse;

constexpr int64_t all_stop_after_ms = 60'000;
// Nodes answer at slightly different moments, so a replica that keeps pace may seem this far behind.
constexpr uint64_t caught_up_within_entries = 4096;

bool is_gone(const metadata::NodeRecord& node) {
    return node.state == metadata::NodeStateKind::removed || node.state == metadata::NodeStateKind::lost;
}

// Such a node works only for as long as its connections last, and a restarted node cannot connect to it.
std::vector<uint32_t> nodes_with_expired_certificates(const StopStatus& status, ClusterTime now) {
    std::vector<uint32_t> expired;
    if (status.observation == nullptr) return expired;
    for (const metadata::HealthReport& report : status.observation->nodes) {
        if (report.certificate_ends_ms > 0 && report.certificate_ends_ms <= now.ms)
            expired.push_back(report.node.value);
    }
    return expired;
}

std::string expiry_text(const std::vector<uint32_t>& nodes) {
    return fmt::format("the certificate of node {} has expired", fmt::join(nodes, " and of node "));
}

void judge_group(const StopStatus::Group& group, const metadata::Nodes& nodes, const std::vector<uint32_t>& expired,
                 StopTurn& turn) {
    size_t others = 0;
    std::vector<uint32_t> missing;
    std::vector<uint32_t> cut_off;
    for (const StopStatus::Replica& replica : group.replicas) {
        if (metadata::has(nodes, replica.node)) continue;
        ++others;
        if (!replica.reachable || replica.applied.value + caught_up_within_entries < group.commit.value) {
            missing.push_back(replica.node.value);
        } else if (std::ranges::count(expired, replica.node.value) > 0) {
            cut_off.push_back(replica.node.value);
        }
    }
    if (others == group.replicas.size()) return;
    const size_t majority = group.replicas.size() / 2 + 1;
    turn.stops_queues = turn.stops_queues || others < majority;
    if (!missing.empty() && others - missing.size() < majority) {
        turn.wait_for = fmt::format("node {} is down or behind, so group {} would stop",
                                    fmt::join(missing, " and node "), group.id.value);
    } else if (!cut_off.empty() && others - missing.size() - cut_off.size() < majority) {
        turn.wait_for = fmt::format(
            "{}, so a restarted node could not reconnect and group {} could lose its majority; renew it first",
            expiry_text(cut_off), group.id.value);
    } else if (!group.leader && turn.wait_for.empty() && !turn.are_down) {
        turn.wait_for = fmt::format("group {} has no leader", group.id.value);
    }
}

// Returns a node that has the reservation, and has not started again since it got it.
NodeId node_not_back(const StopStatus& status, ClusterTime now) {
    const metadata::Upkeep& upkeep = status.settings->upkeep;
    const int64_t reserved_for_ms = now.ms - upkeep.stop_reserved.ms;
    if (reserved_for_ms >= metadata::stop_reserved_ms) return {};
    for (const StopStatus::Node& node : status.nodes) {
        if (!metadata::has(upkeep.stopping, node.record.id) || is_gone(node.record)) continue;
        const auto is_back = [&](const metadata::HealthReport& report) {
            return report.node == node.record.id && report.up_ms < reserved_for_ms;
        };
        if (status.observation == nullptr || std::ranges::none_of(status.observation->nodes, is_back))
            return node.record.id;
    }
    return {};
}

}  // namespace

StopTurn judge_stop(const StopStatus& status, ClusterTime now, const metadata::Nodes& nodes) {
    StopTurn turn;
    if (!feature_level_of(status)) return {why_no_settings(status)};
    turn.are_down = std::ranges::none_of(status.nodes, [&nodes](const StopStatus::Node& node) {
        return node.reachable && metadata::has(nodes, node.record.id);
    });
    const std::vector<uint32_t> expired = nodes_with_expired_certificates(status, now);
    if (!expired.empty()) turn.warning = expiry_text(expired) + ", so renew it before the restart";
    for (const StopStatus::Group& group : status.groups) judge_group(group, nodes, expired, turn);
    const auto is_asked = [&nodes](NodeId node) { return metadata::has(nodes, node); };
    if (turn.wait_for.empty() && !turn.stops_queues && status.observation != nullptr &&
        std::ranges::any_of(status.observation->needed, is_asked)) {
        turn.wait_for = "another replica is not ready, so a group would stop";
    }
    if (!status.settings) return turn;
    const metadata::Upkeep& upkeep = status.settings->upkeep;
    const NodeId away = turn.are_down || upkeep.stopping == nodes ? NodeId{} : node_not_back(status, now);
    if (!away) return turn;
    turn.wait_for = fmt::format(
        "node {} was allowed to stop, and is not back; its reservation ends when it is, or after 10 min", away.value);
    const auto wants_to_stop = [&](const StopStatus::Node& node) {
        const NodeId id = node.record.id;
        const auto wish = upkeep.stop_wishes.find(id);
        return is_gone(node.record) || is_asked(id) || metadata::has(upkeep.stopping, id) ||
               (wish != upkeep.stop_wishes.end() && now.ms - wish->second.ms < metadata::stop_wish_ms);
    };
    if (std::ranges::all_of(status.nodes, wants_to_stop))
        turn.all_stop_at = upkeep.stop_reserved.plus_ms(all_stop_after_ms);
    return turn;
}

}  // namespace quern::cli
