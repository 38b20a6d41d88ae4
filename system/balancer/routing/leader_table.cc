#include "system/balancer/routing/leader_table.h"

#include <algorithm>
#include <utility>

#include "system/balancer/routing/upstreams.h"

namespace quern::balancer {

namespace {

bool contains(const std::vector<NodeId>& nodes, NodeId node) {
    return std::find(nodes.begin(), nodes.end(), node) != nodes.end();
}

}  // namespace

void LeaderTable::set_groups(const std::map<GroupId, metadata::GroupRecord>& groups) {
    placement_.clear();
    // Any node may lead group 0: an old record of that group cannot be renewed without finding its leader.
    for (const auto& [id, record] : groups) {
        if (id != metadata_group) placement_[id] = record.members();
        if (id == metadata_group) catalogue_nodes_ = record.members();
        if (record.has_ended()) ended_.insert(id);
    }
    std::erase_if(leaders_,
                  [this](const auto& entry) { return entry.second.node && !may_lead(entry.first, entry.second.node); });
}

std::vector<NodeId> LeaderTable::replicas(GroupId group) const {
    auto found = placement_.find(group);
    if (found != placement_.end() && !found->second.empty()) return found->second;
    std::vector<NodeId> all = upstreams_.nodes();
    if (!upstreams_.links_by_need() || catalogue_nodes_.empty()) return all;
    // Group 0 may have left all these nodes. Any other one can name its leader.
    std::vector<NodeId> some = catalogue_nodes_;
    if (const NodeId other = all[failed_rounds_ % all.size()]; !contains(some, other)) some.push_back(other);
    return some;
}

bool LeaderTable::may_lead(GroupId group, NodeId node) const {
    auto found = placement_.find(group);
    if (found == placement_.end() || found->second.empty()) return true;
    return contains(found->second, node);
}

NodeId LeaderTable::leader(GroupId group) const {
    auto found = leaders_.find(group);
    return found == leaders_.end() ? NodeId{} : found->second.node;
}

void LeaderTable::learned(GroupId group, NodeId leader) {
    if (leader && may_lead(group, leader)) leaders_[group].node = leader;
}

NodeId LeaderTable::began(GroupId group, NodeId leader, Term term) {
    Leader& known = leaders_[group];
    if (term < known.term || !may_lead(group, leader)) return NodeId{};
    known.term = term;
    answered(group);
    const NodeId before = std::exchange(known.node, leader);
    return before == leader ? NodeId{} : before;
}

void LeaderTable::not_leader(GroupId group, NodeId node) {
    auto found = leaders_.find(group);
    if (found != leaders_.end() && found->second.node == node) found->second.node = NodeId{};
}

Duration LeaderTable::leaderless_for(GroupId group, QueueId partition, Instant now) {
    Leaderless& known = leaderless_.try_emplace(group, Leaderless{now, partition}).first->second;
    if (partition > known.newest_partition) known = {now, partition};
    return now - known.since;
}

NodeId LeaderTable::pick(GroupId group, const std::vector<NodeId>& tried) {
    // The next leader tells of itself only on links that are there.
    if (const auto placed = upstreams_.links_by_need() ? placement_.find(group) : placement_.end();
        placed != placement_.end()) {
        for (const NodeId node : placed->second) upstreams_.need(node);
    }
    const NodeId guess = leader(group);
    if (guess && !contains(tried, guess) && upstreams_.connected(guess) && !upstreams_.suspect(guess)) {
        return guess;
    }
    const std::vector<NodeId> nodes = replicas(group);
    if (nodes.empty()) return NodeId{};
    const size_t start = turn_++ % nodes.size();
    NodeId suspected;
    for (size_t i = 0; i < nodes.size(); ++i) {
        const NodeId node = nodes[(start + i) % nodes.size()];
        if (contains(tried, node) || !upstreams_.connected(node)) continue;
        if (!upstreams_.suspect(node)) return node;
        if (!suspected) suspected = node;
    }
    if (group == metadata_group) ++failed_rounds_;
    return tried.empty() ? suspected : NodeId{};
}

}  // namespace quern::balancer
