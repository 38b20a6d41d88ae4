// Knows which nodes can talk to which. This node's links and the answers to its pings say whom it reaches, and each
// answer names whom the other node reaches. Pure.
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
    // A peer whose last answer is older than `answer_age_max` counts as out of reach.
    Reachability(NodeId self, Duration answer_age_max) : self_(self), answer_age_max_(answer_age_max) {}

    void link_up(NodeId peer) { peers_[peer].up = true; }
    // Notes that the link is down. What the peer has reported no longer counts.
    void link_down(NodeId peer) { peers_[peer] = {}; }
    void forget(NodeId peer) { peers_.erase(peer); }
    // Notes that the peer has answered a ping, and that it reaches `reaches`.
    void on_pong(NodeId peer, std::vector<NodeId> reaches, Instant now);

    // True if this node reaches `node`.
    bool reaches(NodeId node, Instant now) const;
    // Returns all peers that this node reaches, sorted.
    std::vector<NodeId> reached(Instant now) const;
    // Returns whom a peer that this node reaches has last said that it reaches.
    const std::vector<NodeId>& reached_by(NodeId peer) const { return peers_.at(peer).reaches; }
    // Returns how many of the voters `node` can talk to, in both directions. For a node may be able to dial another
    // that cannot dial back; then its appends arrive, but the answers need a relay.
    size_t voters_in_reach(const std::vector<NodeId>& voters, NodeId node, Instant now) const;
    // Returns a node that this one has a link to and that reaches `to`; 0: none.
    NodeId relay_to(NodeId to, Instant now) const;

private:
    struct Peer {
        bool up = false;
        std::optional<Instant> answered_at{};
        std::vector<NodeId> reaches{};
    };
    bool heard_reaching(NodeId from, NodeId to, bool if_unknown, Instant now) const;

    NodeId self_;
    Duration answer_age_max_;
    std::map<NodeId, Peer> peers_;
};

}  // namespace quern::replica
