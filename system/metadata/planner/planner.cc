#include "system/metadata/planner/planner.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/planner/layout.h"

namespace quern::metadata {

std::string nodes_text(const Nodes& nodes) {
    std::string text;
    for (const NodeId node : nodes) text += (text.empty() ? "" : ", ") + std::to_string(node.value);
    return text;
}

namespace {

// True if so many voters can be placed so that no zone has half of them. `places`: how many each zone could have.
bool can_spare_each_zone(size_t voters, const std::map<std::string_view, size_t>& places) {
    size_t safe = 0;
    for (const auto& [zone, in_zone] : places) safe += std::min(in_zone, (voters - 1) / 2);
    return safe >= voters;
}

// Returns a node for each voter that group 0 could have.
std::vector<const NodeRecord*> places_for_voters(const PlannerInput& input) {
    std::vector<const NodeRecord*> active;
    std::map<std::string_view, const NodeRecord*> hosts;
    for (const NodeRecord& node : input.nodes) {
        if (!node.storage || node.state != NodeStateKind::active) continue;
        if (PLANTED(factor_from_live_nodes) && input.reports.at(node.id).silent_ms > 0) continue;
        active.push_back(&node);
        hosts.emplace(node.host, &node);
    }
    // Three hosts can spare one, unless that one has several voters.
    if (hosts.size() >= 3) std::erase_if(active, [&](const NodeRecord* node) { return hosts[node->host] != node; });
    return active;
}

}  // namespace

size_t metadata_voters_max(const PlannerInput& input) {
    const size_t least = PLANTED(factor_from_live_nodes) ? 1 : input.settings.replication;
    return std::min<size_t>(input.settings.metadata_replicas, std::max(places_for_voters(input).size(), least));
}

size_t voters_wanted(const PlannerInput& input, GroupId group) {
    const size_t replication = input.settings.replication;
    if (group != metadata_group) return replication;
    const size_t most = metadata_voters_max(input);
    // Three zones can spare one with three voters, but not with four.
    std::map<std::string_view, size_t> zones;
    for (const NodeRecord* node : places_for_voters(input)) ++zones[node->zone];
    if (zones.contains("")) return most;
    for (size_t voters = most; voters >= std::max<size_t>(replication, 3); --voters) {
        if (can_spare_each_zone(voters, zones)) return voters;
    }
    return most;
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
