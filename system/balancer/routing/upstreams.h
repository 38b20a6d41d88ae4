// The links to the storage nodes, one each, and the storage of this process, which needs no socket. Knows which nodes
// are connected, and which should be tried last (outlier ejection, scenarios.md S119; node_health.h has the rules). Only
// silence ends a link: all clients share it, and how long a request waits may be a client's choice.
//
// In a large cluster a link is dialled when it is first needed, and closed when it has not been needed for long. A node
// without a link counts as connected, and requests to it wait for the first attempt to dial.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "system/balancer/balancer.h"
#include "system/balancer/routing/node_health.h"
#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/io/deadlines.h"
#include "system/link/link.h"
#include "system/wire/peer_messages.h"
#include "system/wire/response_summary.h"

namespace quern::balancer {

// A node's answer to a forward, ready to be passed on.
struct Answer {
    wire::Encoded message;
    wire::ResponseSummary summary;

    // Only for a response that carries no messages.
    Result<wire::Response> decode_head() const {
        return wire::decode_response(message.head, static_cast<uint32_t>(message.head.size()));
    }
};

// Which node is asked, and through which other node, if any.
struct Route {
    NodeId node;
    NodeId relay{};
};

class Upstreams final : private link::LinkHandler {
public:
    // A request under way, for cancel().
    using RequestId = Strong<struct UpstreamRequestTag>;
    using ForwardDone = Callback<void(Result<Answer>)>;
    using QueryDone = Callback<void(Result<wire::QueryReply>)>;

    // `local` may be null. Both must outlive this object.
    Upstreams(Env& env, const Options& options, LocalStorage* local);
    ~Upstreams() override;

    // Has `told` called when a node has begun to lead groups.
    void watch_leading(Callback<void(NodeId, const wire::Leading&)> told);
    // Checks a node whose group another node leads now. If it does not answer at once, its link is closed, and what was
    // asked of it has an unknown outcome.
    void probe(NodeId node);
    // Checks, in the same way, all nodes that owe an answer and have been silent lately. This balancer may not know
    // which of them was the old leader.
    void probe_silent();
    // Sets which storage nodes there are. Links are made, moved and ended accordingly.
    void set_nodes(const std::map<NodeId, metadata::NodeRecord>& nodes);
    // Notes that the cluster's keys have changed. The next handshakes use the new ones. With `fewer` all links are made
    // again.
    void keys_changed(bool fewer);
    // Returns all nodes by id, without those that were removed.
    std::vector<NodeId> nodes() const;
    bool links_by_need() const { return nodes_.size() > env_.tuning.linked_nodes_min; }
    // Has the node's link made or kept, since a request may soon go there.
    void need(NodeId node);
    bool connected(NodeId node) const;
    bool suspect(NodeId node) const;
    // True if the way to the node and back takes less than `time`, as far as is known.
    bool answers_within(NodeId node, Duration time) const;

    // Asks a node. `done` runs from the loop, once, never inside the call. The outcome of its error is true: with
    // connection_refused the node never got the request. `overloaded` says nothing about the node: this user has too
    // much under way on the link, or at the relay.
    RequestId ask(const Route& route, const wire::Forward& request, Instant deadline, ForwardDone done);
    RequestId ask(const Route& route, const wire::Query& query, Instant deadline, QueryDone done);
    // Like ask(), but if the link is down, reconnects without the usual backoff and waits for that attempt. Other
    // requests to the node still fail at once.
    RequestId reconnect_and_ask(NodeId node, const wire::Query& query, Instant deadline, QueryDone done);
    // Cancels a request: `done` does not run. The node is notified that nobody waits for the answer.
    void cancel(RequestId call);

    // Holds only between turns of the loop.
    void check_invariants() const;
    void list_work(OpenWork& work) const {
        work.add("requests to nodes", pending_.size() + local_deadlines_.size());
        for (const auto& [id, node] : nodes_) {
            if (node.link != nullptr) node.link->list_work(work);
        }
    }

private:
    struct Node {
        explicit Node(const Tuning& tuning) : health(tuning) {}
        metadata::NodeRecord record;
        std::unique_ptr<link::Link> link;  // null for the local storage, and while it is not needed
        Instant needed;                    // last
        // While a link that was dialled for a request is neither up nor down: what is to be sent, and until when.
        std::vector<Callback<void()>> waiting;
        std::unique_ptr<OwnedTimer> dialling;
        uint64_t link_number = 0;  // of all links ever made
        NodeHealth health;
        bool first_attempt = false;  // `dialling` is for a link made on demand, so every request waits for it
    };
    struct Pending {
        NodeId node;               // the node that got it from here: the relay, if there is one
        uint64_t link_number = 0;  // each link counts its requests by itself
        uint64_t at_node = 0;      // its number at that link, or at the local storage
        Instant started;
        Instant deadline;  // of local requests only; links keep their own
        std::variant<ForwardDone, QueryDone> done;
        bool relayed = false;  // if it takes long, that says nothing about the node
        bool reconnects = false;
    };

    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error& reason) override;
    void on_link_frame(link::Link& link, wire::Frame frame) override;

    bool is_local(NodeId node) const { return local_ != nullptr && node == options_.self; }
    bool is_local(const Route& route) const { return !route.relay && is_local(route.node); }
    std::unique_ptr<link::Link> make_link(const metadata::NodeRecord& record);
    void end_link(std::unique_ptr<link::Link> link);
    RequestId add(const Route& route, std::variant<ForwardDone, QueryDone> done);
    std::optional<Pending> take(RequestId call);
    void withdraw(const Pending& pending);
    void refuse_later(RequestId call, Error error);
    void send(RequestId call, wire::Relay request, wire::Encoded message, Instant deadline);
    uint64_t relay_locally(RequestId call, wire::Relay relay, wire::Encoded message);
    void on_answer(RequestId call, Result<wire::Frame> frame);
    void on_local_answer(RequestId call, wire::Encoded response);
    void finish(Pending pending, Error error);
    void relay_failed(Pending pending, const wire::Frame& frame);
    void judge(const Pending& pending, const Error* error);
    void ping_nodes();
    void pinged(NodeId id, Instant asked, const Result<wire::Frame>& frame);
    void dial_anew(Node& node);
    void end_dialling(Node& node);
    void close_if_idle(Node& node);
    void send_on_link(RequestId call, wire::FrameKind kind, wire::Encoded message, Instant deadline, UserId user);
    void expire_locally(RequestId call, Instant deadline);
    void arm_local_timer();
    void on_local_deadlines_due();

    Env& env_;
    const Options& options_;
    LocalStorage* local_;
    std::map<NodeId, Node> nodes_;
    std::map<RequestId, Pending> pending_;
    Deadlines<RequestId> local_deadlines_;
    RequestId last_call_;
    uint64_t links_made_ = 0;
    Callback<void(NodeId, const wire::Leading&)> on_leading_;
    OwnedTimer local_timer_;
    OwnedTimer ping_timer_;
    LifeGuard guard_;
};

}  // namespace quern::balancer
