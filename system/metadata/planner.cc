#include "system/metadata/planner.h"

#include <algorithm>

#include "system/base/planted_bug.h"
#include "system/metadata/layout.h"

namespace quern::metadata {

std::string nodes_text(const Nodes& nodes) {
    std::string text;
    for (const NodeId node : nodes) text += (text.empty() ? "" : ", ") + std::to_string(node.value);
    return text;
}

size_t voters_wanted(const PlannerInput& input, GroupId group) {
    const size_t replication = input.settings.replication;
    if (group != metadata_group) return replication;
    size_t active = 0;
    std::set<std::string_view> hosts;
    for (const NodeRecord& node : input.nodes) {
        if (!node.storage || node.state != NodeStateKind::active) continue;
        if (PLANTED(factor_from_live_nodes) && input.reports.at(node.id).silent_ms > 0) continue;
        ++active;
        hosts.insert(node.host);
    }
    // Three hosts can spare one, unless that one has several voters.
    if (hosts.size() >= 3) active = hosts.size();
    if (PLANTED(factor_from_live_nodes)) return std::clamp<size_t>(active, 1, input.settings.metadata_replicas);
    return std::min<size_t>(input.settings.metadata_replicas, std::max(active, replication));
}

Plan make_plan(const PlannerInput& input) {
    Plan plan;
    if (input.settings.level < elastic_level) return plan;
    plan_node_states(input, plan);
    if (!plan.steps.empty()) return plan;  // targets follow when these are in force
    Layout layout(input);
    bool repairs = false;
    for (const GroupRecord& group : input.groups) repairs |= plan_repair(layout, group, plan);
    if (repairs || input.settings.balance != Balance::on) return plan;
    for (const GroupRecord& group : input.groups) plan_spread(layout, group, plan);
    return plan;
}

}  // namespace quern::metadata
