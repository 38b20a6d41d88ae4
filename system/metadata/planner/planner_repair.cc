// Targets for groups that have too few or too many replicas, or some on nodes that are not active.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/health.h"
#include "system/metadata/planner/layout.h"

namespace quern::metadata {

namespace {

bool has_stalled(const Layout& layout, const GroupRecord& group, NodeId node) {
    const GroupLoad* load = layout.input().loads.of(group.id);
    return load != nullptr && std::ranges::count(load->stalled, node) > 0;
}

// Says why the node should not be in the group's target; empty if it may stay.
std::string reason_to_leave(const Layout& layout, const GroupRecord& group, NodeId id) {
    const Layout::Node& node = layout.node(id);
    if (node.state != NodeStateKind::active) return fmt::format("node {} is {}", id.value, state_name(node.state));
    if (has(group.replicas, id)) return {};
    if (node.report.silent_ms >= layout.input().newcomer_patience_ms) return fmt::format("node {} is silent", id.value);
    if (has_stalled(layout, group, id)) return fmt::format("the copy to node {} makes no progress", id.value);
    return node.report.has_room ? std::string() : fmt::format("node {} has no room", id.value);
}

// Returns a silent voter if the others are no majority; else 0.
NodeId lacks_majority(const Layout& layout, const GroupRecord& group) {
    Nodes silent = group.replicas;
    std::erase_if(silent, [&](NodeId node) { return layout.node(node).answers(); });
    return silent.size() * 2 >= group.replicas.size() ? silent.front() : NodeId{};
}

// Returns what a replica costs on this node. A busy group goes by the nodes' loads first.
auto place_cost(const Layout& layout, const GroupRecord& group, const Layout::Node& node, const Layout::Members& others,
                bool busy) {
    const Burden burden = layout.burden_without(node, group);
    return std::tuple(Layout::closeness(node, others), busy ? burden.load : 0, burden.groups);
}

// Returns the node that the group does best without: a silent or impaired one, or else the most costly.
NodeId worst_of(const Layout& layout, const GroupRecord& group, const Nodes& nodes) {
    const bool busy = layout.load_of(group.id) > 0;
    return *std::ranges::max_element(nodes, {}, [&](NodeId id) {
        const bool first = layout.node(id).answers() == PLANTED(live_voter_leaves_first);
        return std::tuple(first, layout.node(id).report.impairments != 0,
                          place_cost(layout, group, layout.node(id), layout.members(without(nodes, id)), busy), id);
    });
}

Nodes trimmed(const Layout& layout, const GroupRecord& group, Nodes nodes, size_t size) {
    while (nodes.size() > size) nodes = without(nodes, worst_of(layout, group, nodes));
    return nodes;
}

// Group 0 gives up voters for the sake of zones only if those that stay can spare each zone.
size_t voters_for_now(const Layout& layout, const GroupRecord& group, const Nodes& staying) {
    const size_t wanted = voters_wanted(layout.input(), group.id);
    if (group.id != metadata_group || staying.size() <= wanted) return wanted;
    std::map<size_t, size_t> in_zone;
    for (const NodeId node : trimmed(layout, group, staying, wanted)) {
        if (++in_zone[layout.node(node).zone] * 2 >= wanted)
            return std::min(staying.size(), metadata_voters_max(layout.input()));
    }
    return wanted;
}

// Returns the best node to add to these; 0 if there is none. One that has the data goes first among equals.
NodeId best_within(const Layout& layout, const GroupRecord& group, const Nodes& others, bool in_its_turn,
                   uint64_t percent) {
    const Layout::Members members = layout.members(others);
    const GroupLoad* load = layout.input().loads.of(group.id);
    const bool busy = layout.load_of(group.id) > 0;
    // Group 0 is small and all depend on it, while a move that lacks a node can keep its turn for ever.
    const bool needs_turn = !in_its_turn && group.id != metadata_group;
    const auto rank = [&](const Layout::Node& node) {
        return std::tuple(!node.answers(), !node.counts(), has_stalled(layout, group, node.id),
                          layout.input().stalled_lately.contains(node.id) && !has(group.replicas, node.id),
                          place_cost(layout, group, node, members, busy), !has(group.replicas, node.id));
    };
    const Layout::Node* best = nullptr;
    for (const Layout::Node& node : layout.nodes()) {
        if (needs_turn && layout.is_busy(node) && !has(group.replicas, node.id)) continue;
        if (has(others, node.id) || !layout.may_take(node, group, load, percent)) continue;
        if (best == nullptr || rank(node) < rank(*best)) best = &node;
    }
    return best == nullptr ? NodeId{} : best->id;
}

// A full node is better than a missing replica.
NodeId best_for(const Layout& layout, const GroupRecord& group, const Nodes& others, bool in_its_turn) {
    constexpr uint64_t brimful_percent = 97;
    const auto is_lost = [&](NodeId node) { return layout.node(node).state == NodeStateKind::lost; };
    const bool must_fill =
        std::ranges::any_of(group.replicas, is_lost) && !best_within(layout, group, others, true, Layout::full_percent);
    return best_within(layout, group, others, in_its_turn, must_fill ? brimful_percent : Layout::full_percent);
}

// True if a replica on this node would not count, or a copy to it stands still or did so lately.
bool is_doubtful(const Layout& layout, const GroupRecord& group, NodeId node) {
    return !has(group.replicas, node) && (!layout.node(node).counts() || has_stalled(layout, group, node) ||
                                          layout.input().stalled_lately.contains(node));
}

// Returns the node that the group gets now; 0 if there is none, or a sound one is worth waiting for.
NodeId next_for(const Layout& layout, const GroupRecord& group, const Nodes& others) {
    const NodeId next = best_for(layout, group, others, false);
    if (!next || !is_doubtful(layout, group, next)) return next;
    return is_doubtful(layout, group, best_for(layout, group, others, true)) ? next : NodeId{};
}

std::string reason_for_no_place(const Layout& layout, const GroupRecord& group, const Nodes& others) {
    if (best_for(layout, group, others, true)) return "it is waiting for its turn";
    for (const Layout::Node& node : layout.nodes()) {
        const uint32_t id = node.id.value;
        if (has(others, node.id) || node.state != NodeStateKind::active) continue;
        if (!node.answers() && node.report.silent_ms == 0) return impairment_text(node.id, node.report.impairments);
        if (!node.answers() && node.report.silent_ms < layout.input().newcomer_patience_ms / 10)
            return fmt::format("node {} has not answered yet", id);
        if (!node.answers())
            return fmt::format("node {0} does not answer: start it, add a node, or `quern cluster remove {0} --lost`",
                               id);
        if (has(group.leaving, node.id)) return fmt::format("node {} is still erasing its earlier replica", id);
        if (!node.report.has_room)
            return fmt::format("node {} has no room: free some disk space (usually 1 GiB must be free), or add a node",
                               id);
        return fmt::format("node {} has no room: free some disk space or memory, or add a node", id);
    }
    return "no other node is active: add one";
}

// Group 0 wants a voter on each active node, up to its number. One that cannot be had must not hold up a drain, as long
// as the group can spare as many voters as before.
bool does_without_more(const Layout& layout, const GroupRecord& group, const Nodes& target) {
    if (group.id != metadata_group || target == group.wanted()) return false;
    if (const NodeId more = best_for(layout, group, target, true); more && !is_doubtful(layout, group, more))
        return false;
    if (std::ranges::includes(target, group.replicas)) return false;  // nobody waits to leave
    return target.size() >= layout.input().settings.replication &&
           (target.size() - 1) / 2 >= (group.replicas.size() - 1) / 2;
}

}  // namespace

bool plan_repair(Layout& layout, const GroupRecord& group, Plan& plan) {
    Nodes target = group.wanted();
    std::string why;
    std::erase_if(target, [&](NodeId node) {
        const std::string reason = reason_to_leave(layout, group, node);
        if (!reason.empty()) why = reason;
        return !reason.empty();
    });
    const size_t wanted = voters_for_now(layout, group, target);
    if (why.empty() && target.size() == wanted) return false;
    if (why.empty()) why = fmt::format("it should have {} replicas", wanted);
    // A target that is set can still be mended: the group's log may be past the voters that the catalogue knows.
    if (const NodeId silent = lacks_majority(layout, group); silent && group.target.empty()) {
        plan.waits.push_back(fmt::format("group {} has to move ({}), but it has no majority: start node {}",
                                         group.id.value, why, silent.value));
        return false;
    }
    target = trimmed(layout, group, std::move(target), wanted);
    while (target.size() < wanted) {
        if (does_without_more(layout, group, target)) break;
        const NodeId next = next_for(layout, group, target);
        if (!next) {
            plan.waits.push_back(fmt::format("group {} has to move ({}), but {}", group.id.value, why,
                                             reason_for_no_place(layout, group, target)));
            return true;
        }
        target = with(target, next);
    }
    if (target == group.wanted()) {
        plan.waits.push_back(fmt::format("group {} waits: {}, and no other node can take it; check that node's log",
                                         group.id.value, why));
        return true;
    }
    layout.decide(group, std::move(target), why, plan);
    return true;
}

}  // namespace quern::metadata
