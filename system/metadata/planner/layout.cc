#include "system/metadata/planner/layout.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/metadata/majority.h"

namespace quern::metadata {

Nodes without(Nodes nodes, NodeId node) {
    std::erase(nodes, node);
    return nodes;
}

Nodes with(Nodes nodes, NodeId node) {
    nodes.insert(std::ranges::upper_bound(nodes, node), node);
    return nodes;
}

const char* reason_to_even_out(const Burden& giver, const Burden& taker, int64_t load, bool for_load_too) {
    constexpr int64_t margin = 50;
    if (load > 0 && for_load_too && giver.load >= taker.load + margin) return "to balance the load";
    // An idle group that came to a much busier node would have to leave again with its next burst.
    const bool bearable = load == 0 ? taker.load < giver.load + margin : taker.load <= giver.load;
    if (giver.groups > taker.groups && bearable) return "to balance the number of groups";
    return nullptr;
}

bool Layout::Node::fits(const GroupLoad* group, uint64_t percent) const {
    if (!reported || group == nullptr) return true;
    return (group->bytes == 0 || !disk.exceeds(percent, group->bytes)) &&
           (group->messages == 0 || !memory.exceeds(percent, group->messages));
}

Layout::Layout(const PlannerInput& input) : input_(input) {
    std::map<std::string_view, size_t> hosts;
    std::map<std::string_view, size_t> zones{{"", 0}};
    for (const NodeRecord& record : input.nodes) {
        if (!record.storage || record.state == NodeStateKind::removed) continue;
        places_[record.id] = nodes_.size();
        Node& node = nodes_.emplace_back();
        node.id = record.id;
        node.state = record.state;
        node.report = input.reports.at(record.id);
        node.host = hosts.try_emplace(record.host, hosts.size()).first->second;
        node.zone = zones.try_emplace(record.zone, zones.size()).first->second;
        const auto load = input.loads.nodes.find(record.id);
        if (load == input.loads.nodes.end()) continue;
        node.reported = true;
        node.disk.capacity = load->second.free_bytes;
        node.memory.capacity = load->second.free_messages;
        busy_ += load->second.busy;
    }
    for (const GroupRecord& group : input.groups) {
        for (const NodeId id : group.leaving) nodes_[places_.at(id)].erases = true;
        const GroupLoad* load = input.loads.of(group.id);
        if (load == nullptr) continue;
        work_ += load->work * group.replicas.size();
        for (const NodeId id : group.replicas) {
            nodes_[places_.at(id)].disk.capacity += load->bytes;
            nodes_[places_.at(id)].memory.capacity += load->messages;
        }
    }
    for (const GroupRecord& group : input.groups) {
        count(group, PLANTED(plans_by_what_is) ? group.replicas : group.wanted(), 1);
    }
}

Layout::Members Layout::members(const Nodes& ids) const {
    Members members;
    for (const NodeId id : ids) members.push_back(&node(id));
    return members;
}

Layout::Closeness Layout::closeness(const Node& node, const Members& others) {
    Closeness closeness;
    for (const Node* other : others) {
        closeness.on_its_host += other->host == node.host ? 1 : 0;
        closeness.in_its_zone += other->zone != 0 && other->zone == node.zone ? 1 : 0;
    }
    return closeness;
}

// All groups' work costs the same, wherever they are. So a move changes no group's load.
int64_t Layout::load_of(GroupId group) const {
    constexpr uint64_t least = 10;
    const GroupLoad* load = input_.loads.of(group);
    const uint64_t share = load == nullptr || work_ == 0 ? 0 : load->work * busy_ / work_;
    return share < least ? 0 : static_cast<int64_t>(share);
}

Burden Layout::burden_without(const Node& node, const GroupRecord& group) const {
    if (!has(group.wanted(), node.id)) return node.burden;
    return {node.burden.load - load_of(group.id), node.burden.groups - 1};
}

bool Layout::may_take(const Node& node, const GroupRecord& group, const GroupLoad* load, uint64_t percent) const {
    if (node.state != NodeStateKind::active || has(group.leaving, node.id)) return false;
    return has(group.replicas, node.id) || (node.answers() && node.report.has_room && node.fits(load, percent));
}

bool Layout::may_take_queues(const GroupRecord& group) const {
    const auto has_majority = [this](const Nodes& voters) {
        const auto impaired = std::ranges::count_if(voters, [this](NodeId id) { return !node(id).counts(); });
        return !blocks_majority(static_cast<size_t>(impaired), voters.size());
    };
    return has_majority(group.replicas) && has_majority(group.wanted()) &&
           std::ranges::all_of(group.wanted(), [this](NodeId id) { return node(id).report.has_room; });
}

void Layout::count(const GroupRecord& group, const Nodes& target, int64_t by) {
    const GroupLoad* load = input_.loads.of(group.id);
    for (const NodeId id : target) {
        Node& node = nodes_[places_.at(id)];
        node.burden.groups += by;
        node.burden.load += by * load_of(group.id);
        if (!has(group.replicas, id)) node.receives += by;
        if (load == nullptr) continue;
        node.disk.planned += static_cast<uint64_t>(by) * load->bytes;
        node.memory.planned += static_cast<uint64_t>(by) * load->messages;
        if (has(group.replicas, id)) continue;
        // The nodes of a host may share a disk, and then each reports all that is free on it.
        for (Node& other : nodes_) {
            if (other.host != node.host || other.id == id) continue;
            other.disk.planned += static_cast<uint64_t>(by) * load->bytes;
            other.neighbours_receive += by;
        }
    }
}

void Layout::decide(const GroupRecord& group, Nodes target, const std::string& why, Plan& plan) {
    count(group, group.wanted(), -1);
    count(group, target, 1);
    // The catalogue may refuse this step and take later ones. So a newcomer that is given up is free in the next plan.
    for (const NodeId id : group.target) {
        if (!has(group.replicas, id) && !has(target, id)) ++nodes_[places_.at(id)].receives;
    }
    std::string text = fmt::format("group {} moves from nodes {} to {}: {}", group.id.value, nodes_text(group.replicas),
                                   nodes_text(target), why);
    plan.steps.push_back({SetTarget{group.id, std::move(target), group.version}, std::move(text)});
}

}  // namespace quern::metadata
