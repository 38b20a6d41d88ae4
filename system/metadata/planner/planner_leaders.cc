// Which node should lead which group. A leader does more than its followers: it answers, and sends each entry on.
#include <fmt/format.h>

#include "system/metadata/planner/layout.h"

namespace quern::metadata {

namespace {

// Returns the report of a data group that has named its leader in the last round; else null.
const Loads::Group* led(const PlannerInput& input, const GroupRecord& group) {
    const auto found = input.loads.groups.find(group.id);
    const bool known = found != input.loads.groups.end() && has(group.replicas, found->second.leader);
    return known && group.id != metadata_group ? &found->second : nullptr;
}

}  // namespace

std::vector<HandOver> plan_leaders(const PlannerInput& input) {
    if (input.settings.level < elastic_level || input.settings.balance != Balance::on) return {};
    const Layout layout(input);
    std::map<NodeId, Burden> burdens;
    for (const GroupRecord& group : input.groups) {
        const Loads::Group* report = led(input, group);
        if (report == nullptr) continue;
        burdens[report->leader].load += layout.load_of(group.id);
        ++burdens[report->leader].groups;
    }
    std::vector<HandOver> steps;
    std::set<NodeId> givers;
    for (const GroupRecord& group : input.groups) {
        const Loads::Group* report = led(input, group);
        if (report == nullptr || givers.contains(report->leader)) continue;
        if (!group.target.empty() || input.handed_over_lately.contains(group.id)) continue;
        const int64_t load = layout.load_of(group.id);
        const Burden rest{burdens[report->leader].load - load, burdens[report->leader].groups - 1};
        const auto rank = [&](NodeId id) { return std::pair(load > 0 ? burdens[id].load : 0, burdens[id].groups); };
        NodeId best;
        for (const NodeId id : report->load.fit_to_lead) {
            if (!has(group.replicas, id) || id == report->leader || !layout.node(id).counts()) continue;
            if (layout.node(id).state != NodeStateKind::active || !layout.node(id).reported) continue;
            if (input.failed_to_lead.contains(id)) continue;
            if (reason_to_even_out(rest, burdens[id], load, true) && (!best || rank(id) < rank(best))) best = id;
        }
        if (!best) continue;
        steps.push_back({group.id, report->leader, best,
                         fmt::format("node {} leads group {} instead of node {}: {}", best.value, group.id.value,
                                     report->leader.value, reason_to_even_out(rest, burdens[best], load, true))});
        givers.insert(report->leader);
        burdens[report->leader] = rest;
        burdens[best] = {burdens[best].load + load, burdens[best].groups + 1};
    }
    return steps;
}

}  // namespace quern::metadata
