// The asking end of a connection. It dials, proves itself, keeps the connection up, and matches answers to requests.
// Clients use it to reach balancers, balancers to reach nodes, and nodes to reach each other.
//
// Requests of many users may share one link. At most Tuning::link_window_bytes of them are queued on the connection.
// The others wait here, and the users take turns. So the link is not lost because it is full, and nobody waits for all
// that another has sent. Pings are sent before waiting requests.
//
// Very many requests may be outstanding, and end together: when the connection is lost, or at one deadline. Their
// callbacks run in slices, one in each turn of the loop. After a lost connection the users take turns there, too.
//
// States: idle → dialing → greeting (hello sent) → proving (authenticate sent) → up → waiting (backoff) → dialing … ;
// stopped after stop(), idle again after rest() or hang_up(). A refused proof or version is reported. The next attempt then follows
// after a longer pause, since an operator may be fixing the cause.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "system/base/backoff.h"
#include "system/base/open_work.h"
#include "system/io/env.h"
#include "system/link/frame_connection.h"
#include "system/link/pending_requests.h"
#include "system/wire/client_messages.h"
#include "system/wire/handshake.h"

namespace quern::link {

class Link;

class LinkHandler {
public:
    virtual ~LinkHandler() = default;
    virtual void on_link_up(Link& link, const wire::HelloReply& server) = 0;
    // Reports that a link that was up has ended, or that an attempt failed. Outstanding requests get their errors from
    // now on. The reason data_foreign comes only from a server that has proved itself.
    virtual void on_link_down(Link& link, const Error& reason) = 0;
    // Takes a frame that answers no request.
    virtual void on_link_frame(Link& link, wire::Frame frame) = 0;
};

class Link final : public FrameHandler {
public:
    struct Options {
        Endpoint endpoint;
        wire::Port port = wire::Port::client;
        std::string name;  // see wire/handshake.h
        std::vector<uint8_t> secret;
        // The name that the server's certificate must have if TLS is on (node_name.h). Empty for servers of clients:
        // there the host's name was checked before.
        std::string certificate;
        NodeId node{};        // who must answer, since another node may have got its address; 0: anybody
        ClusterId cluster{};  // likewise; nobody of another cluster gets a proof
        std::string software = "quern";
        uint16_t version_max = wire::protocol_version_max;  // of the protocol
        size_t frame_bytes_max = 0;
        Duration backoff_min = Duration::milliseconds(20);
        Duration backoff_max = Duration::seconds(1);
        // The pause after the other end has refused the login, or is overloaded.
        Duration refusal_pause = Duration::seconds(1);
        // If set, the first attempt after a connection that held for a while is made at once. It shows whether the
        // other process is dead.
        bool redial_at_once = false;
        // How long each step of connecting (connection, greeting, proof) may take. Then a new attempt begins, since
        // packets that were lost early are sent again less and less often. Resolving the host's name does not count.
        Duration handshake_timeout = Duration::seconds(5);
        // A peer is gone if a request with at least this much time reached its deadline, and no frame came since it was
        // sent. The connection is then dropped. zero(): never.
        Duration silence_max = Duration::zero();
    };
    Link(Env& env, Options options, LinkHandler& handler);
    ~Link();  // outstanding requests are not answered

    void start();
    // Ends the pause before the next attempt, since the other end is known to be there. Does nothing in other states.
    void dial_now();
    // Makes no further attempt until start() is called again. The link must have just been reported down.
    void rest();
    // Closes the connection of a link that is up and has no outstanding request. It is idle then, and not reported down.
    void hang_up();
    // Gives an idle link another server.
    void aim_at(Endpoint endpoint, ClusterId cluster);
    // Ends the link for good. Outstanding requests are answered with connection_closed. If they are many, that takes
    // several turns of the loop; once outstanding() is 0, the last answers are posted.
    void stop();
    // Sets the secret for the next handshakes. A connection that is up stays, or with `anew` is made again.
    void set_secret(std::vector<uint8_t> secret, bool anew);
    bool up() const { return state_ == State::up; }
    const Options& options() const { return options_; }

    // Queues a frame that needs no answer. Returns false if the link is not up (the frame is dropped) or its queue is
    // full.
    bool send(BufferChain frame);
    // Queues a frame before all that waits.
    bool send_first(BufferChain frame);

    // Sends a request. `done` gets the answering frame, or an error whose outcome is true: not_applied if no connection
    // ever got the request (connection_refused, or overloaded if it waited for room in vain), otherwise unknown
    // (connection_reset, or timed_out at `deadline`).
    // Returns a number for cancel(), never 0. If the link is full, the request waits for the turn of `user`.
    uint64_t request(wire::FrameKind kind, wire::Encoded message, Instant deadline,
                     Callback<void(Result<wire::Frame>)> done, UserId user = {});
    // Pings the peer at once. The connection is dropped if no frame comes until `deadline`.
    void probe(Instant deadline);
    // Cancels a request: `done` will not be called. The peer is not notified. Returns false if it surely never got the
    // request.
    bool cancel(uint64_t request);
    size_t outstanding() const;
    // The address of the peer. The link must be up.
    const std::string& address() const { return connection_->peer().host; }
    // The other balancers that the server named when it had last proved itself.
    const std::vector<std::string>& balancers() const { return balancers_; }
    // Returns how many bytes the connection has not yet taken.
    size_t queued_bytes() const { return connection_ == nullptr ? 0 : connection_->queued_bytes(); }
    // Returns how many bytes the network has taken on the present connection.
    uint64_t delivered_bytes() const { return connection_ == nullptr ? 0 : connection_->delivered_bytes(); }
    // Returns when the last bytes came on the present connection.
    Instant heard() const { return connection_ == nullptr ? Instant{} : connection_->heard(); }
    // Returns the shortest time in which the peer ever answered a greeting. It shows how far away the peer is.
    Duration greeting_took() const { return greeting_took_; }
    // Returns the reason of the last failure, for error texts.
    const Error& last_error() const { return last_error_; }

    // Holds only between turns of the loop.
    void check_invariants() const;
    void list_work(OpenWork& work) const { work.add("requests on links", outstanding() + failed_.size()); }

private:
    enum class State : uint8_t { idle, dialing, greeting, proving, up, waiting, stopped };
    struct Lost {
        PendingRequests requests;
        Error reason;
        uint64_t last = 0;                   // the last request that got a place in the line
        FairQueue<UserId, uint64_t> line{};  // requests in the order in which they get their error
    };
    // A request whose error is posted. It can still be cancelled.
    struct Failed {
        Callback<void(Result<wire::Frame>)> done;
        bool sent = false;
    };

    void dial();
    void await_resolution();
    void await_step(const char* step);
    void connected(Result<std::unique_ptr<Connection>> result);
    void handshake_frame(const wire::Frame& frame);
    void hello_reply(const wire::Frame& frame);
    void authenticate_reply(const wire::Frame& frame);
    wire::Login login() const;
    void drop(Error reason, bool refused);
    void fail_pending(const Error& reason);
    void on_answer_lost();
    static bool line_up(Lost& lost);
    void fail_request(uint64_t id, PendingRequests::Request request, const Error& if_sent);
    void post_error(uint64_t id, Failed request, Error error);
    Error full() const;
    Error late() const;
    void send_waiting();
    void on_sent(FrameConnection& connection) override;
    void arm_deadline_timer();
    void on_deadlines_due();
    bool silent(const PendingRequests::Request& request) const;
    void on_frame(FrameConnection& connection, wire::Frame frame) override;
    void on_closed(FrameConnection& connection, const Error& reason) override;

    Env& env_;
    Options options_;
    LinkHandler& handler_;
    State state_ = State::idle;
    std::unique_ptr<FrameConnection> connection_;
    wire::HelloReply server_;
    std::vector<std::string> balancers_;
    wire::Nonce nonce_;
    Error last_error_;
    Backoff backoff_;
    Instant up_since_;
    Instant greeted_;
    Duration greeting_took_ = Duration::seconds(1);
    uint64_t attempt_ = 0;  // of dialing
    uint64_t next_request_ = 1;
    PendingRequests pending_;
    std::deque<Lost> lost_;  // requests of lost connections that still have to get their error
    std::map<uint64_t, Failed> failed_;
    OwnedTimer timer_;           // backoff, dialing and handshake
    OwnedTimer deadline_timer_;  // the earliest deadline of pending requests, or earlier
    LifeGuard guard_;
};

// Stops the link, and destroys it when all its callbacks have run. It posts them, and must live until then.
void destroy_when_answered(Loop& loop, std::shared_ptr<Link> link);

}  // namespace quern::link
