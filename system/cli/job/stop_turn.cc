#include "system/cli/job/stop_turn.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/cli/job/cluster_level.h"
#include "system/wire/status_health.h"

namespace quern::cli {

namespace {

using StopStatus = wire::ClusterStatusResponse;

constexpr int64_t all_stop_after_ms = 60'000;

bool is_gone(const metadata::NodeRecord& node) {
    return node.state == metadata::NodeStateKind::removed || node.state == metadata::NodeStateKind::lost;
}

// Such a node works only for as long as its connections last, and a restarted node cannot connect to it.
std::string certificate_warning(const metadata::Survey& health) {
    std::vector<uint32_t> expired;
    for (const auto& [node, evidence] : health.evidence) {
        if ((evidence.impairments & metadata::impairment::certificate_expired) != 0) expired.push_back(node.value);
    }
    if (expired.empty()) return {};
    return fmt::format("the certificate of node {} has expired, so renew it before the restart",
                       fmt::join(expired, " and of node "));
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
    const metadata::Survey health = wire::health_of(status, now);
    turn.warning = certificate_warning(health);
    for (const metadata::StoppedGroup& stopped : metadata::groups_stopped_by(health, nodes)) {
        turn.stops_queues = true;
        if (!stopped.cause.empty())
            turn.wait_for = fmt::format("{}, so group {} would stop", stopped.cause, stopped.group.value);
    }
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
