// Sends Raft messages: gathers them during a turn of the loop, and sends them at its end, in one frame per peer or
// several if there is much.
//
// If the link to a peer is down, appends, heartbeats and their answers go through another node, which passes them on
// over its own link. They pass one relay, never two, so that nothing goes in circles. Relayed messages do not prove to
// a leader that it reaches the peer, so direct links alone decide who leads.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <vector>

#include "system/io/env.h"
#include "system/link/link.h"
#include "system/replica/observer.h"
#include "system/wire/peer_messages.h"

namespace quern::replica {

// Returns how many of these messages, one or more, go into the next frame. So no frame grows with the number of groups
// that send much in one turn.
size_t messages_of_a_frame(std::span<const wire::RaftMessage> messages, size_t bytes_target);

class Outbox {
public:
    // Returns a peer that reaches the given one; 0: none.
    using ChooseRelay = std::function<NodeId(NodeId)>;
    // `observer` may be null.
    Outbox(Env& env, NodeId self, ReplicaObserver* observer, ChooseRelay relay)
        : env_(env), self_(self), observer_(observer), choose_relay_(std::move(relay)) {}
    // Sets or replaces the link to a peer. Null forgets the peer.
    void set_link(NodeId peer, link::Link* link);
    // Adds a message to those that leave at the end of the turn. It is dropped, as on a network, if neither the peer
    // nor a relay is connected.
    void add(const Uuid& incarnation, raft::Message message);
    // Passes on a message that another node sent through this one.
    void relay(wire::RaftMessage message);
    void flush();

private:
    void send(link::Link& link, std::span<const wire::RaftMessage> messages);
    void send_on_full(link::Link& link, std::span<const wire::RaftMessage> messages);

    struct Peer {
        link::Link* link = nullptr;
        std::vector<wire::RaftMessage> messages;
        std::vector<wire::RaftMessage> earlier;  // sent once more later; only the simulator does that
        uint32_t turns_until = 0;                // turns left until `earlier` is sent
        Instant earlier_left;
    };
    void repeat_earlier(Peer& peer);
    Peer* up(NodeId peer);

    Env& env_;
    NodeId self_;
    ReplicaObserver* observer_;
    ChooseRelay choose_relay_;
    std::map<NodeId, Peer> peers_;
    std::vector<wire::RaftMessage> leaving_;  // messages that are being sent to a peer; empty between calls
    uint32_t repeated_ = 0;                   // how often a turn was chosen to be sent again
};

}  // namespace quern::replica
