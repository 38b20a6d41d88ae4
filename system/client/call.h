// One call from begin to answer: its attempts, backoff and deadline. call_outcome.h decides what its error may say
// about the outcome.
//
// States: waiting (for a link) ⇄ backing_off ⇄ asking → ended.
#pragma once

#include <memory>
#include <optional>

#include "system/base/backoff.h"
#include "system/base/cluster_time_estimate.h"
#include "system/base/retry_budget.h"
#include "system/client/call_outcome.h"
#include "system/client/known_parts.h"
#include "system/client/links.h"
#include "system/client/options.h"
#include "system/client/queue_ids.h"
#include "system/client/tokens.h"
#include "system/io/env.h"
#include "system/wire/client_messages.h"

namespace quern::client {

class Call;

// What a call uses of its client.
class CallContext {
public:
    virtual ~CallContext() = default;
    virtual Env& env() = 0;
    virtual const Options& options() const = 0;
    virtual Links& links() = 0;
    virtual Tokens& tokens() = 0;
    virtual QueueIds& queue_ids() = 0;
    virtual KnownParts& known_parts() = 0;
    virtual RetryBudget& budget() = 0;
    virtual ClusterTimeEstimate& cluster_time() = 0;
    virtual size_t calls_under_way() const = 0;
    virtual size_t bytes_under_way() const = 0;  // the contents of all calls
    // Has link_usable() or refused() called on the call later.
    virtual void wait_for_link(Call& call) = 0;
    // Removes a call that is over, and returns it.
    virtual std::unique_ptr<Call> end(Call& call) = 0;
    // Goes on with a call under its id, now that its queue is known to have these parts.
    virtual void call_in_parts(uint64_t id, Asked asked, const wire::PartsResponse& told) = 0;
};

class Call {
public:
    using Done = Callback<void(Result<wire::Response>)>;
    Call(CallContext& context, uint64_t id, wire::Request request, BufferChain contents, Done done,
         const CallOptions& options);
    ~Call();

    void start() { attempt(); }
    uint64_t id() const { return id_; }
    size_t content_bytes() const { return contents_.size(); }
    // Goes on with the call, since a link came up. Never ends it.
    void link_usable();
    // Ends the call with an error, since no endpoint will ever accept this client.
    void refused(const Error& reason);

private:
    void attempt();
    bool has_named_session() const;
    void stamp();
    void restamp();
    void end_token();
    ClusterTime begun() const;
    Duration poll_wait() const;
    Instant wait_ends() const { return deadline_ - timeout_; }
    void shorten_wait(Instant now);
    Instant last_moment() const;
    Duration attempt_time(Instant now) const;
    void expect_no_longer();
    void on_answer(Result<wire::Frame> frame);
    void on_attempt_lost(Error error);
    void on_response(wire::Response&& response);
    void on_error_response(wire::Response response);
    // True if the call may be sent again after an unknown outcome, since it cannot take effect twice.
    bool repeatable() const { return !outcome_.has_effect() || request_.token.session; }
    bool may_pass(ErrorCode code) const;
    bool ask_by_id(const wire::Response& response);
    bool ask_by_name(const wire::Response& response);
    bool take_parts(wire::Response& response);
    void go_on_in_parts(const wire::PartsResponse& told);
    void retry(const Error& why);
    void on_retry_due();
    const Error& reason() const;
    void deadline_passed();
    void succeed(wire::Response&& response);
    void finish(Result<wire::Response>&& result);

    CallContext& context_;
    uint64_t id_;
    wire::Request request_;
    BufferChain contents_;
    Done done_;
    CallOptions options_;
    Instant stamped_at_;   // when the token was made
    ClusterTime stamped_;  // the same moment in cluster time; 0: not known then
    Duration timeout_;     // of the whole call, without the wait of a long poll
    Instant begun_;
    Instant deadline_;
    Instant troubled_since_;  // since then no balancer has kept the request
    Instant attempted_;
    bool hurried_ = false;  // the present attempt has much less time than one usually has
    CallOutcome outcome_;
    // A receive by name was in doubt when it heard of parts. It waits at all of them, if its own has nothing for it.
    struct Postponed {
        wire::PartsResponse told;
        int64_t wait_ms = 0;
    };
    std::unique_ptr<Postponed> postponed_;
    bool by_id_ = false;          // the caller gave an id, so this call is for that part alone
    bool id_from_cache_ = false;  // the caller gave a name; the id is from the client's cache or a balancer's
    QueueId referred_to_;         // the id that a balancer last told it to use
    size_t retries_ = 0;
    uint64_t refusals_remembered_ = 0;
    Backoff backoff_;
    size_t used_up_ = 0;          // attempts that took all the time they had
    size_t endpoint_ = 0;         // where the present attempt is
    bool expected_ = false;       // its answer should come soon (Links::expect_answer)
    link::Link* link_ = nullptr;  // nullptr: no attempt is under way
    uint64_t link_request_ = 0;
    Error last_error_;
    Error refusal_;     // the cluster's last error, if it answered at all
    OwnedTimer timer_;  // waiting: the deadline; backing off: the next attempt, or the deadline
};

}  // namespace quern::client
