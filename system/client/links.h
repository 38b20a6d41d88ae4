// A client's connections: one to each endpoint, dialled when first needed. All calls go to the preferred endpoint. When
// that fails, the next one in a ring is preferred. The first is drawn at random, so that clients spread over the
// balancers.
//
// With Options::follow_leader_after, a busy client that works with a single leader prefers the endpoint on that node,
// which saves each request a hop. It learns which node is at an endpoint by logging in there, one endpoint at a time,
// and closes the connections that it has no further use for. All calls move together: a change of the catalogue shows at
// once only at the balancer that made it.
//
// With Options::learn_endpoints, the balancers that are named at a login get slots behind the configured ones. They are
// not part of the ring. They are dialled and asked only while each configured endpoint is down or has failed lately,
// and they must be of the same cluster. What they answer to a login neither ends a call nor shows in its error.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "system/client/options.h"
#include "system/io/env.h"
#include "system/link/link.h"

namespace quern::client {

class LinksHandler {
public:
    virtual ~LinksHandler() = default;
    // Reports that a link came up, so that waiting calls may go on.
    virtual void on_link_usable(const wire::HelloReply& server) = 0;
    // Reports that every endpoint that could be asked refuses this client for good (unauthenticated, protocol_version).
    // Waiting is then of no use.
    virtual void on_refused(const Error& reason) = 0;
};

class Links final : public link::LinkHandler {
public:
    Links(Env& env, const Options& options, LinksHandler& handler);

    struct Choice {
        link::Link* link = nullptr;  // nullptr: none is up; on_link_usable() or on_refused() follows
        size_t endpoint = 0;
    };
    // Returns a link to ask: to `endpoint` if one is named, otherwise to the best one. Dials if needed.
    Choice choose(std::optional<size_t> endpoint);
    // Notes that a request to this endpoint failed or was not answered. Another one is then preferred.
    void failed(size_t endpoint);
    // Notes that a call has succeeded at this leader of a data group; 0 for any other success.
    void served_by(NodeId leader);
    // True if choose() would give this endpoint only because the preferred one has been dialed a moment ago.
    bool stands_in(size_t endpoint);
    // Expects an answer soon to what was just sent there. `bytes` is how much this client has under way. If nothing at
    // all comes, not even the answer to a ping, the connection is given up: its machine stands still or is out of
    // reach.
    void expect_answer(size_t endpoint, size_t bytes);
    // Notes that an expected answer has come, or is not wanted any more.
    void expect_no_longer(size_t endpoint) { --slots_[endpoint].expected; }
    // Notes that an answer from there may take long. Until it comes, pings check whether the balancer is still there.
    void expect_later(size_t endpoint);
    // Returns why no link is up, for error texts. What a balancer said is preferred to ports where nobody answers.
    const Error& last_error() const;
    size_t up_count() const;

private:
    struct Slot {
        Slot(Env& env, link::Link::Options options, link::LinkHandler& handler)
            : link(std::make_unique<link::Link>(env, std::move(options), handler)),
              silence(env.timers),
              pings(env.timers) {}
        std::unique_ptr<link::Link> link;
        bool started = false;
        bool refused = false;            // its last failure was a refusal for good
        unsigned misunderstandings = 0;  // attempts in a row that ended as protocol_error
        size_t expected = 0;             // answers that should come soon
        OwnedTimer silence;
        Instant asked;                     // since when `silence` waits
        Duration patience;                 // how long `silence` waits
        unsigned silences = 0;             // how often nothing came in time, less how often something did
        OwnedTimer pings;                  // runs while long polls are under way
        std::optional<Instant> failed_at;  // when a request or an attempt to connect last did, unless it came up since
        bool retries_login = false;        // this attempt uses the other form of the secret
        bool named = false;                // it was learned, and the last login has named it again
        NodeId node;                       // who was there at the last login
        ClusterId cluster;                 // likewise
        bool spare = false;                // it is started only because the client follows leaders
    };
    // Responses in a row from one leader.
    struct Streak {
        NodeId leader;
        Instant since;
        unsigned count = 0;
    };
    std::optional<size_t> configured_up() const;
    void ping(Slot& slot, Instant deadline);
    void leave_if_silent();
    void judge_silence(Slot& slot);
    void see_if_alive(Slot& slot);
    void look_further();
    void want(size_t endpoint);
    void prefer_next(size_t after);
    size_t index_of(const link::Link& link) const;

    void follow(NodeId leader);
    void close_spares(NodeId leader);
    std::optional<size_t> endpoint_of(NodeId leader) const;

    void learn(const link::Link& from);
    void add_learned(const Endpoint& endpoint);
    bool failed_lately(const Slot& slot) const;
    bool works(const Slot& slot) const;
    bool all_configured_refuse() const;
    bool needs_learned() const;
    size_t learned_up_count() const;
    std::optional<size_t> choose_learned();
    void dial_learned();

    bool retry_with_other_secret(Slot& slot);
    void on_link_up(link::Link& link, const wire::HelloReply& server) override;
    void on_link_down(link::Link& link, const Error& reason) override;
    void on_link_frame(link::Link& link, wire::Frame frame) override;

    Env& env_;
    LinksHandler& handler_;
    std::deque<Slot> slots_;  // the configured ones, then at most wire::balancers_named_max learned ones
    const size_t configured_;
    const bool learns_;
    const std::string secret_;  // as it was given
    const unsigned follow_after_;
    size_t preferred_;
    Streak streak_;
    OwnedTimer unanswered_;                   // runs while calls wait for a link that is dialed for the first time
    ClusterId cluster_;                       // of the configured endpoint that came up last
    uint64_t next_learned_ = 0;               // where the search for one to dial begins; drawn, so that clients spread
    OwnedTimer learned_unanswered_;           // runs while learned endpoints are being dialled
    std::optional<Instant> ping_unanswered_;  // when the last such ping to the only configured endpoint was sent
    Error last_error_{ErrorCode::connection_refused, "no connection was tried yet"};
};

}  // namespace quern::client
