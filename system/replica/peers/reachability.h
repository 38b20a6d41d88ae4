// Knows which nodes can talk to which. This node's links and the answers to its pings say whom it reaches, and each
// answer names whom the other node reaches, and which of its links are slow. Pure.
//
// Links may be cut for some pairs of nodes only, or in one direction (partial connectivity; scenarios.md S43 to S45).
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::replica {

class Reachability {
public:
    // A link is slow if two pings in a row took longer. A balancer needs two round trips of the leader to confirm its
    // copy of the catalogue, and both should fit into Tuning::watch_attempt_timeout.
    static constexpr Duration slow_round_trip = Duration::milliseconds(150);
    // A ping during which the link sent more may have waited behind this node's own data, as it would at any leader.
    static constexpr uint64_t busy_link_bytes = uint64_t{256} * 1024;

    // A peer whose last answer is older than `answer_age_max` counts as out of reach.
    Reachability(NodeId self, Duration answer_age_max) : self_(self), answer_age_max_(answer_age_max) {}

    void link_up(NodeId peer) { peers_[peer].up = true; }
    // Notes that the link is down. What the peer has reported no longer counts.
    void link_down(NodeId peer) { peers_[peer] = {}; }
    void forget(NodeId peer) { peers_.erase(peer); }
    // Notes that the peer has answered a ping, and that it reaches `reaches`.
    void on_pong(NodeId peer, std::vector<NodeId> reaches, Instant now);
    // Notes how long that ping took, how much the link sent meanwhile, and to whom the peer's own links are slow.
    void on_round_trip(NodeId peer, Duration took, uint64_t bytes_sent, std::vector<NodeId> slow_peers);

    // True if this node reaches `node`.
    bool reaches(NodeId node, Instant now) const;
    // Returns all peers that this node reaches, sorted.
    std::vector<NodeId> reached(Instant now) const;
    // Returns whom a peer that this node reaches has last said that it reaches.
    const std::vector<NodeId>& reached_by(NodeId peer) const { return peers_.at(peer).reaches; }
    // Returns how many of the voters `node` can talk to, in both directions. For a node may be able to dial another
    // that cannot dial back; then its appends arrive, but the answers need a relay.
    size_t voters_in_reach(const std::vector<NodeId>& voters, NodeId node, Instant now) const;
    // Returns the peers to which this node's links are slow, sorted.
    std::vector<NodeId> slow_peers() const;
    // True if `node` can talk to a majority of the voters over links that neither end finds slow. Of its own links,
    // this node is the only judge.
    bool has_fast_majority(const std::vector<NodeId>& voters, NodeId node, Instant now) const;
    // True if this node has a fast majority and `node` has none, so that `node` would hand the group back.
    bool is_slower_leader(const std::vector<NodeId>& voters, NodeId node, Instant now) const {
        return has_fast_majority(voters, self_, now) && !has_fast_majority(voters, node, now);
    }
    // Returns a node that this one has a link to and that reaches `to`; 0: none.
    NodeId relay_to(NodeId to, Instant now) const;

private:
    struct Peer {
        bool up = false;
        std::optional<Instant> answered_at{};
        std::vector<NodeId> reaches{};
        std::vector<NodeId> slow_peers{};
        bool last_ping_was_slow = false;
        bool is_slow = false;
    };
    bool can_talk(NodeId node, NodeId other, Instant now) const;
    bool finds_slow(NodeId from, NodeId to) const;
    bool heard_reaching(NodeId from, NodeId to, bool if_unknown, Instant now) const;

    NodeId self_;
    Duration answer_age_max_;
    std::map<NodeId, Peer> peers_;
};

}  // namespace quern::replica
