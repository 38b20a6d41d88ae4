// This node's links to its peers, and what they show. Each round of pings shows whom this node reaches, what room the
// peers have, what their clocks say and how long answers take. The links also show when a peer's process has died.
//
// Raft messages leave through outbox(), requests through ask(). While the
// link to a peer is down, both go through another node that reaches it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "system/base/cluster_keys.h"
#include "system/base/open_work.h"
#include "system/base/room.h"
#include "system/base/telemetry/seldom_log.h"
#include "system/link/link.h"
#include "system/metadata/types.h"
#include "system/raft/raft.h"
#include "system/replica/peers/answer_times.h"
#include "system/replica/peers/cluster_clock.h"
#include "system/replica/peers/outbox.h"
#include "system/replica/peers/peer_memory.h"
#include "system/replica/peers/reachability.h"

namespace quern::replica {

class PeerLinksHandler {
public:
    virtual ~PeerLinksHandler() = default;
    // Reports what became of the link to a peer. All groups have to know (raft::Raft::link_changed).
    virtual void on_link_changed(NodeId peer, raft::LinkChange change) = 0;
    // Reports that a link is up. `address` is the peer's.
    virtual void on_link_made(const std::string& address) = 0;
    // Reports that a peer has answered a ping.
    virtual void on_pong() = 0;
    // Reports that a peer has answered its first ping on a new connection.
    virtual void on_peer_met(NodeId /*peer*/) {}
    // Reports that a node without an id answers at a peer's address.
    virtual void on_stranger(const link::Link& /*link*/) {}
    // Reports that a peer says that this node is no part of the cluster any more.
    virtual void on_expelled(const Error& /*reason*/) {}
    // True if a connection that the peer made to this node has brought anything since then.
    virtual bool heard_from(NodeId peer, Instant since) const = 0;
    virtual MemoryUse own_memory() const { return {}; }
    virtual metadata::Impairments own_impairments() const { return 0; }
};

class PeerLinks final : public link::LinkHandler {
public:
    struct Options {
        NodeId self;
        ClusterId cluster;
        const ClusterKeys* keys = nullptr;        // outlives the links
        std::vector<metadata::NodeRecord> nodes;  // the initial members
        NodeId certificate{};                     // the number in the name of this node's certificate; 0: its id
        Duration election_timeout;
        Duration ping_interval;
        ReplicaObserver* observer = nullptr;  // null: none
    };
    // Calls `handler` from the loop, and from within ping() and keys_changed().
    PeerLinks(Env& env, Options options, PeerLinksHandler& handler);

    // Dials the initial members. `uuid` is that of this node's disk; the peers remember it.
    void connect(const NodeUuid& uuid);
    // Makes, moves or ends the link to this node, as its record says; ends it, too, unless it is `needed`. Not before
    // connect().
    void set_node(const metadata::NodeRecord& node, bool needed = true);
    // Notes that the cluster's keys have changed. With `anew` all links are closed and made again.
    void keys_changed(bool anew);

    // Pings each connected peer once.
    void ping();
    // Checks that connected peers still answer. A half-open stream would swallow votes, and pings would show that too
    // late.
    void probe();
    // Returns the connected peers from which nothing has come since then.
    std::vector<NodeId> silent_since(Instant since) const;
    // Returns how long answers to pings take at worst, over all connected peers. A busy machine is late for everybody.
    Duration slowest_answer() const;
    // Returns the network's round trip to a node; nothing if there is no link to it.
    std::optional<Duration> round_trip(NodeId node) const;
    // Notes that a node has connected to this one. If it is a peer whose link is down, it is dialled at once.
    void session_began(NodeId node);
    // Notes that a connection which the peer had made to this node has ended.
    void session_ended(NodeId peer) { look_for_death(peer); }

    // Asks `peer`, through a relay if its link is down. `done` gets the answering frame, or an error
    // whose code says whether the request may have arrived.
    void ask(NodeId peer, wire::FrameKind kind, wire::Encoded message, Instant deadline,
             Callback<void(Result<wire::Frame>)> done);
    // Returns the link to a peer; null if there is no such peer or its link is down.
    link::Link* connected(NodeId peer);
    // Returns the link to a peer. It may be down.
    link::Link& link(NodeId peer) { return *peers_.at(peer).link; }

    std::vector<NodeId> nodes() const;  // all peers
    bool has(NodeId peer) const { return peers_.contains(peer); }
    bool all_up() const {
        return std::ranges::all_of(peers_, [](const auto& peer) { return peer.second.link->up(); });
    }
    // Returns the room that the peer reported last. While its link is down that is plenty, unless the peer has less
    // memory than this node.
    Room room(NodeId peer) const;
    // True if this node has had no cluster time for longer than pings may take, or if the peer said that of itself.
    bool lacks_time(NodeId node) const;
    // True if the peer answers pings, and says in them that it is ready.
    bool is_ready(NodeId peer) const {
        return has(peer) && reachability_.reaches(peer, env_.clock.now()) && peers_.at(peer).ready;
    }
    // Returns what a peer said of itself in its last pong, or what this node would say.
    metadata::Impairments impairments(NodeId node) const {
        if (node == options_.self) return handler_.own_impairments();
        return has(node) ? peers_.at(node).impairments : 0;
    }
    // Returns the highest level that the peer can work at, and since when its link is up. Level 0: it has not answered.
    std::pair<uint32_t, Instant> level(NodeId peer) const;
    const Reachability& reachability() const { return reachability_; }
    ClusterClock& clock() { return clock_; }
    // Returns when the last ping that the peer has responded to was sent.
    Instant alive_at(NodeId peer) const { return peers_.at(peer).alive_at; }
    Outbox& outbox() { return outbox_; }
    // How long a peer may take to answer a ping. After that, no answer is expected.
    Duration ping_patience() const { return options_.ping_interval * 3; }

    // Holds only between turns of the loop.
    void check_invariants() const {
        for (const auto& [id, peer] : peers_) {
            if (peer.link != nullptr) peer.link->check_invariants();
        }
    }
    void list_work(OpenWork& work) const {
        for (const auto& [id, peer] : peers_) {
            if (peer.link != nullptr) peer.link->list_work(work);
        }
    }

private:
    struct Peer {
        AnswerTimes answers;  // to pings
        std::unique_ptr<link::Link> link{};
        Room room{};
        PeerMemory memory{};
        metadata::Impairments impairments = 0;
        bool ready = false;
        Instant alive_at{};
        uint32_t level = 0;
        Instant up_since{};
        // See look_for_death().
        uint64_t process = 0;  // that answered on the link last; 0: none, or its death was reported
        bool met = false;      // a connection to or from the peer was made since the last death
        bool refused = false;
    };
    Duration link_patience() const;
    void add_peer(const metadata::NodeRecord& node);
    void on_pong(NodeId peer, Instant sent, uint64_t delivered_before, wire::Pong pong);
    void look_for_death(NodeId peer);
    void report_death(NodeId peer);
    void log_refusal(const link::Link& link, const Error& reason);
    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error& reason) override;
    // Ignored: peers send requests on links of their own, and only answers on this one.
    void on_link_frame(link::Link&, wire::Frame) override {}

    Env& env_;
    Options options_;
    PeerLinksHandler& handler_;
    NodeUuid uuid_;
    ClusterClock clock_;
    Outbox outbox_;
    Reachability reachability_;
    std::map<NodeId, Peer> peers_;
    std::map<std::string, SeldomLog> refusals_;  // by the peer's address
    Instant probed_until_;
    std::optional<Instant> without_time_since_;  // the first round of pings that found no cluster time
    LifeGuard guard_;
};

}  // namespace quern::replica
