#include "system/node/departure.h"
#include "system/replica/host/monitor/reporter.h"

#include <fmt/format.h>

#include <algorithm>

namespace quern::node {

std::string reason_not_drained(const replica::ReplicaHost& host) {
    const metadata::NodeRecord* own = host.view().node(host.self());
    if (own == nullptr || host.view().groups().empty()) return "the node has not read the catalogue yet";
    if (own->state == metadata::NodeStateKind::active) {
        return fmt::format("the node is active; `quern cluster drain {}` empties it", host.self().value);
    }
    const auto held = std::ranges::count_if(
        host.view().groups(), [&](const auto& group) { return metadata::has(group.second.held, host.self()); });
    return held == 0 ? std::string() : fmt::format("the node still holds {} of the cluster's groups", held);
}

std::string reason_needed(const metadata::Survey& survey, const metadata::Nodes& nodes) {
    const std::vector<metadata::StoppedGroup> stopped = metadata::groups_stopped_by(survey, nodes);
    if (stopped.empty()) return {};
    const metadata::StoppedGroup& first = stopped.front();
    return fmt::format("group {} would have only {} of its {} voters{}{}", first.group.value, first.left, first.voters,
                       first.cause.empty() ? "" : ": ", first.cause);
}

std::string reason_not_safe_to_stop(const replica::ReplicaHost& host, const metadata::Survey& survey) {
    if (!host.healthy()) return "a group on this node has no leader";
    return reason_needed(survey, {host.self()});
}

}  // namespace quern::node
