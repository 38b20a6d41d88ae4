#include "system/metadata/planner.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "system/base/planted_bug.h"

namespace quern::metadata {

namespace {

// What it costs to have one replica of a group on a node, beside the group's other replicas.
struct Cost {
    int64_t on_its_host = 0;
    int64_t in_its_zone = 0;
    int64_t other_replicas = 0;  // of other groups, on the node
    auto operator<=>(const Cost&) const = default;
};

Nodes without(Nodes nodes, NodeId node) {
    std::erase(nodes, node);
    return nodes;
}

Nodes with(Nodes nodes, NodeId node) {
    nodes.insert(std::ranges::upper_bound(nodes, node), node);
    return nodes;
}

// Plans the targets of all groups. Each target that it decides on counts for those after it.
class TargetPlanner {
public:
    TargetPlanner(const PlannerInput& input, Plan& plan) : input_(input), plan_(plan) {
        for (const NodeRecord& node : input.nodes) {
            if (node.storage && node.state != NodeStateKind::removed) nodes_[node.id].record = &node;
        }
        for (const GroupRecord& group : input.groups) {
            count(group, PLANTED(plans_by_what_is) ? group.replicas : group.wanted(), 1);
        }
    }

    // Gives the group the right number of active nodes. Returns false if it has them, or cannot change its voters.
    bool repair(const GroupRecord& group) {
        Nodes target = group.wanted();
        std::string why;
        std::erase_if(target, [&](NodeId node) {
            const std::string reason = reason_to_leave(group, node);
            if (!reason.empty()) why = reason;
            return !reason.empty();
        });
        const size_t wanted = voters_wanted(input_, group.id);
        if (why.empty() && target.size() == wanted) return false;
        if (why.empty()) why = fmt::format("it should have {} replicas", wanted);
        // A target that is set can still be mended: the group's log may be past the voters that the catalogue knows.
        if (const NodeId silent = lacks_majority(group); silent && group.target.empty()) {
            plan_.waits.push_back(fmt::format("group {} has to move ({}), but it has no majority: start node {}",
                                              group.id.value, why, silent.value));
            return false;
        }
        while (target.size() > wanted) target = without(target, worst_of(group, target));
        while (target.size() < wanted) {
            const NodeId next = best_for(group, target);
            if (!next) {
                plan_.waits.push_back(fmt::format("group {} has to move ({}), but {}", group.id.value, why,
                                                  reason_for_no_place(group, target)));
                return true;
            }
            target = with(target, next);
        }
        decide(group, std::move(target), why);
        return true;
    }

    // Moves the most costly replica for which there is a better place, if there is one.
    void spread(const GroupRecord& group) {
        const Nodes& now = group.replicas;
        if (!group.target.empty() || !std::ranges::all_of(now, [this](NodeId node) { return answers(node); })) return;
        for (Nodes untried = now; !untried.empty();) {
            const NodeId from = *std::ranges::max_element(
                untried, {}, [&](NodeId node) { return std::pair(cost(group, node, without(now, node)), node); });
            if (move_from(group, from)) return;
            std::erase(untried, from);
        }
    }

private:
    struct Node {
        const NodeRecord* record = nullptr;
        int64_t replicas = 0;
        int64_t receives = 0;  // groups that are on their way to it
    };

    // Returns false if there is no better place for this replica. If the best place is busy, the replica waits for it.
    bool move_from(const GroupRecord& group, NodeId from) {
        const Nodes rest = without(group.replicas, from);
        const NodeId to = best_for(group, rest, true);
        if (!to) return false;
        const Cost before = cost(group, from, rest);
        const Cost after = cost(group, to, rest);
        if (after >= before) return false;
        if (is_busy(to)) return true;
        const char* why = after.on_its_host < before.on_its_host   ? "its replicas share a host"
                          : after.in_its_zone < before.in_its_zone ? "its replicas share a zone"
                                                                   : "that evens out the replicas";
        decide(group, with(rest, to), why);
        return true;
    }

    // Returns a silent voter if the others are no majority; else 0.
    NodeId lacks_majority(const GroupRecord& group) const {
        Nodes silent = group.replicas;
        std::erase_if(silent, [this](NodeId node) { return answers(node); });
        return silent.size() * 2 >= group.replicas.size() ? silent.front() : NodeId{};
    }

    void count(const GroupRecord& group, const Nodes& target, int64_t by) {
        for (const NodeId id : target) {
            nodes_.at(id).replicas += by;
            if (!has(group.replicas, id)) nodes_.at(id).receives += by;
        }
    }

    void decide(const GroupRecord& group, Nodes target, const std::string& why) {
        count(group, group.wanted(), -1);
        count(group, target, 1);
        std::string text = fmt::format("group {} moves from nodes {} to {}: {}", group.id.value,
                                       nodes_text(group.replicas), nodes_text(target), why);
        plan_.steps.push_back({SetTarget{group.id, std::move(target), group.version}, std::move(text)});
    }

    bool answers(NodeId node) const { return input_.reports.at(node).silent_ms == 0; }
    bool is_busy(NodeId node) const {
        return nodes_.at(node).receives >= static_cast<int64_t>(input_.groups_received_at_once);
    }

    // Says why the node should not be in the group's target; empty if it may stay.
    std::string reason_to_leave(const GroupRecord& group, NodeId node) const {
        const NodeStateKind state = nodes_.at(node).record->state;
        if (state != NodeStateKind::active) return fmt::format("node {} is {}", node.value, state_name(state));
        if (has(group.replicas, node)) return {};
        const NodeReport& report = input_.reports.at(node);
        if (report.silent_ms >= input_.newcomer_patience_ms) return fmt::format("node {} is silent", node.value);
        return report.has_room ? std::string() : fmt::format("node {} has no room", node.value);
    }

    Cost cost(const GroupRecord& group, NodeId id, const Nodes& others) const {
        const Node& node = nodes_.at(id);
        Cost cost{.other_replicas = node.replicas - (has(group.wanted(), id) ? 1 : 0)};
        for (const NodeId other : others) {
            const NodeRecord& record = *nodes_.at(other).record;
            cost.on_its_host += record.host == node.record->host ? 1 : 0;
            cost.in_its_zone += !record.zone.empty() && record.zone == node.record->zone ? 1 : 0;
        }
        return cost;
    }

    // Returns the node that the group does best without: a silent one, or else the most costly.
    NodeId worst_of(const GroupRecord& group, const Nodes& nodes) const {
        return *std::ranges::max_element(nodes, {}, [&](NodeId node) {
            const bool first = answers(node) == PLANTED(live_voter_leaves_first);
            return std::tuple(first, cost(group, node, without(nodes, node)), node);
        });
    }

    bool may_take(const GroupRecord& group, NodeId id) const {
        if (nodes_.at(id).record->state != NodeStateKind::active || has(group.leaving, id)) return false;
        return has(group.replicas, id) || (answers(id) && input_.reports.at(id).has_room);
    }

    // Returns the best node to add to these; 0 if there is none. One that has the data goes first among equals.
    NodeId best_for(const GroupRecord& group, const Nodes& others, bool busy_too = false) const {
        std::optional<std::tuple<bool, Cost, bool, NodeId>> best;
        for (const auto& [id, node] : nodes_) {
            const bool holds = has(group.replicas, id);
            if (has(others, id) || !may_take(group, id) || (is_busy(id) && !holds && !busy_too)) continue;
            const std::tuple rank(!answers(id), cost(group, id, others), !holds, id);
            if (!best || rank < *best) best = rank;
        }
        return best ? std::get<NodeId>(*best) : NodeId{};
    }

    std::string reason_for_no_place(const GroupRecord& group, const Nodes& others) const {
        if (best_for(group, others, true)) return "it waits for its turn";
        for (const auto& [id, node] : nodes_) {
            if (has(others, id) || node.record->state != NodeStateKind::active) continue;
            if (!answers(id)) return fmt::format("node {} does not answer: start it, or add a node", id.value);
            if (has(group.leaving, id)) return fmt::format("node {} is still erasing its earlier replica", id.value);
            return fmt::format("node {} has no room: free its disk or memory, or add a node", id.value);
        }
        return "no other node is active: add one";
    }

    const PlannerInput& input_;
    Plan& plan_;
    std::map<NodeId, Node> nodes_;
};

}  // namespace

std::string nodes_text(const Nodes& nodes) {
    std::string text;
    for (const NodeId node : nodes) text += (text.empty() ? "" : ", ") + std::to_string(node.value);
    return text;
}

size_t voters_wanted(const PlannerInput& input, GroupId group) {
    const auto active = static_cast<size_t>(std::ranges::count_if(input.nodes, [&](const NodeRecord& node) {
        if (!node.storage || node.state != NodeStateKind::active) return false;
        return !PLANTED(factor_from_live_nodes) || input.reports.at(node.id).silent_ms == 0;
    }));
    const size_t replication = input.settings.replication;
    if (group != metadata_group) return replication;
    if (PLANTED(factor_from_live_nodes)) return std::clamp<size_t>(active, 1, input.settings.metadata_replicas);
    return std::min<size_t>(input.settings.metadata_replicas, std::max(active, replication));
}

Plan make_plan(const PlannerInput& input) {
    Plan plan;
    if (input.settings.level < elastic_level) return plan;
    plan_node_states(input, plan);
    if (!plan.steps.empty()) return plan;  // targets follow when these are in force
    TargetPlanner targets(input, plan);
    bool repairs = false;
    for (const GroupRecord& group : input.groups) repairs |= targets.repair(group);
    if (repairs || input.settings.balance != Balance::on) return plan;
    for (const GroupRecord& group : input.groups) targets.spread(group);
    return plan;
}

}  // namespace quern::metadata
