#include "system/replica/peers/reachability.h"

#include <algorithm>

namespace quern::replica {

void Reachability::on_pong(NodeId peer, std::vector<NodeId> reaches, Instant now) {
    Peer& one = peers_[peer];
    one.reaches = std::move(reaches);
    one.answered_at = now;
}

void Reachability::on_round_trip(NodeId peer, Duration took, uint64_t bytes_sent, std::vector<NodeId> slow_peers) {
    Peer& one = peers_[peer];
    one.slow_peers = std::move(slow_peers);
    const bool was_slow = took > slow_round_trip;
    if (was_slow && bytes_sent > busy_link_bytes) return;
    one.is_slow = one.last_ping_was_slow && was_slow;
    one.last_ping_was_slow = was_slow;
}

bool Reachability::reaches(NodeId node, Instant now) const {
    if (node == self_) return true;
    const auto peer = peers_.find(node);
    return peer != peers_.end() && peer->second.up && peer->second.answered_at &&
           now - *peer->second.answered_at <= answer_age_max_;
}

std::vector<NodeId> Reachability::reached(Instant now) const {
    std::vector<NodeId> nodes;
    for (const auto& [id, peer] : peers_) {
        if (reaches(id, now)) nodes.push_back(id);
    }
    return nodes;
}

// True if `from` reaches `to`. What a node reports of itself counts. `if_unknown` is returned for a node that does not
// answer.
bool Reachability::heard_reaching(NodeId from, NodeId to, bool if_unknown, Instant now) const {
    if (from == to) return true;
    if (from == self_) return reaches(to, now);
    if (!reaches(from, now)) return if_unknown;
    const std::vector<NodeId>& seen = peers_.at(from).reaches;
    return std::find(seen.begin(), seen.end(), to) != seen.end();
}

bool Reachability::can_talk(NodeId node, NodeId other, Instant now) const {
    return heard_reaching(node, other, false, now) && heard_reaching(other, node, true, now);
}

size_t Reachability::voters_in_reach(const std::vector<NodeId>& voters, NodeId node, Instant now) const {
    return static_cast<size_t>(std::ranges::count_if(voters, [&](NodeId voter) { return can_talk(node, voter, now); }));
}

std::vector<NodeId> Reachability::slow_peers() const {
    std::vector<NodeId> nodes;
    for (const auto& [id, peer] : peers_) {
        if (peer.is_slow) nodes.push_back(id);
    }
    return nodes;
}

bool Reachability::finds_slow(NodeId from, NodeId to) const {
    const auto peer = peers_.find(from == self_ ? to : from);
    if (peer == peers_.end()) return false;
    return from == self_ ? peer->second.is_slow : std::ranges::count(peer->second.slow_peers, to) > 0;
}

// Both ends count for a peer, so a link near the limit never makes it a better leader than this node.
bool Reachability::has_fast_majority(const std::vector<NodeId>& voters, NodeId node, Instant now) const {
    const auto fast = std::ranges::count_if(voters, [&](NodeId voter) {
        return can_talk(node, voter, now) && !finds_slow(node, voter) && (node == self_ || !finds_slow(voter, node));
    });
    return static_cast<size_t>(fast) > voters.size() / 2;
}

NodeId Reachability::relay_to(NodeId to, Instant now) const {
    for (const auto& [id, peer] : peers_) {
        if (id != to && peer.up && heard_reaching(id, to, false, now)) return id;
    }
    return {};
}

}  // namespace quern::replica
