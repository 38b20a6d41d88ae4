// Which nodes are lost, which are back, and which have been replaced.
#include <fmt/format.h>

#include <algorithm>

#include "system/metadata/planner/layout.h"

namespace quern::metadata {

namespace {

bool is_in_use(const NodeRecord& node) {
    return node.storage && (node.state == NodeStateKind::active || node.state == NodeStateKind::draining);
}

// Says why silence looks like a cut or a power failure; empty if it does not. Copying all that the silent nodes hold
// would then be a second outage.
std::string outage(const PlannerInput& input) {
    struct Count {
        size_t all = 0;
        size_t silent = 0;
    };
    Count cluster;
    std::map<std::string, Count> zones;
    for (const NodeRecord& node : input.nodes) {
        if (!is_in_use(node)) continue;
        for (Count* count : {&cluster, &zones[node.zone]}) {
            ++count->all;
            count->silent += input.reports.at(node.id).silent_ms > 0 ? 1 : 0;
        }
    }
    if (cluster.silent * 3 > cluster.all) return fmt::format("{} of {} nodes are silent", cluster.silent, cluster.all);
    for (const auto& [zone, count] : zones) {
        if (!zone.empty() && count.all > 1 && count.silent == count.all) return "all of zone " + zone + " is silent";
    }
    return {};
}

// Returns the node that has joined at this one's address, preferring one that is still a member; null if there is none.
// A removed one counts only if this node has stayed lost ever since.
const NodeRecord* successor_of(const PlannerInput& input, const NodeRecord& node) {
    if (node.peer_port == 0) return nullptr;  // its address was withdrawn
    const NodeRecord* removed = nullptr;
    for (const NodeRecord& other : input.nodes) {
        if (other.id <= node.id || !other.has_address_of(node)) continue;
        if (other.state != NodeStateKind::removed) return &other;
        if (other.version > node.version) removed = &other;
    }
    return removed;
}

void plan_lost_node(const PlannerInput& input, const NodeRecord& node, Plan& plan) {
    // A successor may have been removed to let this node return, and a new planner has not heard every node yet.
    constexpr int64_t return_patience_ms = 10'000;
    const NodeRecord* successor = successor_of(input, node);
    const int64_t silent_ms = input.reports.at(node.id).silent_ms;
    if (successor == nullptr || (successor->state == NodeStateKind::removed && silent_ms < return_patience_ms)) {
        if (silent_ms > 0) return;
        return plan.steps.push_back({SetNodeState{node.id, NodeStateKind::active},
                                     fmt::format("node {} is active again: it answers", node.id.value)});
    }
    // Somebody may have started the node once without its disk.
    if (silent_ms == 0 && input.reports.at(successor->id).silent_ms > 0) {
        return plan.waits.push_back(
            fmt::format("node {0} answers again, but node {1} has replaced it at its address; `quern cluster remove "
                        "{1} --lost` makes node {0} active again",
                        node.id.value, successor->id.value));
    }
    const auto needs_it = [&](const GroupRecord& group) { return has(group.members(), node.id); };
    if (std::ranges::any_of(input.groups, needs_it)) return;
    plan.steps.push_back({SetNodeState{node.id, NodeStateKind::removed, true},
                          fmt::format("node {} is removed: node {} has replaced it at its address", node.id.value,
                                      successor->id.value)});
}

}  // namespace

void plan_node_states(const PlannerInput& input, Plan& plan) {
    const std::string why_not = outage(input);
    for (const NodeRecord& node : input.nodes) {
        if (!node.storage) continue;
        if (node.state == NodeStateKind::lost) plan_lost_node(input, node, plan);
        if (node.state != NodeStateKind::active) continue;
        const int64_t silent_ms = input.reports.at(node.id).silent_ms;
        if (silent_ms < input.settings.replace_after_ms || input.settings.balance == Balance::off) continue;
        if (why_not.empty()) {
            plan.steps.push_back(
                {SetNodeState{node.id, NodeStateKind::lost},
                 fmt::format("node {} is lost: it has been silent for {} s", node.id.value, silent_ms / 1000)});
        } else {
            plan.waits.push_back(
                fmt::format("node {0} is not being replaced because {1}; run `quern cluster remove {0} --lost` if it "
                            "is gone for good",
                            node.id.value, why_not));
        }
    }
}

}  // namespace quern::metadata
