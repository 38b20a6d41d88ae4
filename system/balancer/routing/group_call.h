// One request to the leader of one group. It makes attempts at nodes until an answer is final or the deadline has come
// (attempt_policy.h has the rules). Forwards and queries may go to any group.
//
// States: idle → asking (an attempt is at a node) ⇄ waiting (backoff) → idle, with `done` called.
// A round asks each replica at most once, and follows a few hints. A leader that this balancer does not
// reach is asked through the node that named it. Between rounds there is a pause of 5 to 200 ms, doubling, with jitter
// (scenarios.md S113). It ends early when a node reports that it leads the group.
//
// Destroying the call, or cancel(), withdraws the request: the node is notified, and `done` does not run.
#pragma once

#include <memory>
#include <variant>
#include <vector>

#include "system/balancer/context.h"
#include "system/balancer/routing/attempt_policy.h"
#include "system/balancer/routing/upstreams.h"
#include "system/balancer/routing/wait_lines.h"
#include "system/base/backoff.h"

namespace quern::balancer {

struct GroupReply {
    NodeId node;                              // who answered
    Answer answer;                            // to a forward
    std::unique_ptr<wire::QueryReply> reply;  // to a query
};

class GroupCall {
public:
    struct Options {
        GroupId group;
        Instant deadline;
        // How long one attempt may take. It doubles with each attempt that times out. A request that is not repeatable
        // has only one attempt under way, which may take all its time.
        Duration attempt_timeout;  // zero: Tuning::attempt_timeout
        bool mutates = false;
        bool repeatable = true;
        // The user whose retry budget pays for rounds after the second, so that clients' requests cannot make an
        // overload worse. 0 for the balancer's own queries, which are few and free.
        UserId payer;
        // Set for a long poll, which is parked at the leader until then. If the leader is lost, it is sent again with
        // the rest of the wait, encoded anew from `poll`, which must outlive the call.
        Instant poll_until;
        const wire::Request* poll = nullptr;
        // If not zero, a call that is not ambiguous ends with not_leader once LeaderTable::leaderless_for() reaches it.
        Duration leader_patience;
        QueueId newest_partition;
        bool leaves_in_doubt = false;  // so does one that is ambiguous, with the outcome unknown
    };
    // The error is final, and its outcome is true: outcome_unknown, unavailable if nothing was done, or not_leader.
    using Done = Callback<void(Result<GroupReply>)>;

    explicit GroupCall(const Context& context);
    ~GroupCall();
    GroupCall(const GroupCall&) = delete;
    GroupCall& operator=(const GroupCall&) = delete;

    // Starts a request. `done` runs from the loop, never inside the call, and may destroy this object.
    void forward(const Options& options, wire::Forward request, Done done);
    void query(const Options& options, wire::Query query, Done done);
    // Sends the same request once more, after its answer was stale_catalogue or needs_attributes and the cause was
    // removed. `header` replaces the old one. What is known of the outcome of earlier attempts is kept.
    void forward_again(const wire::ForwardHeader& header, Done done);
    // Makes the request a long poll, before forward_again(): a newer record of the queue has shown that it is one.
    void become_poll(const wire::Request& poll, Instant until, Instant deadline);
    void cancel();

    bool busy() const { return state_ != State::idle; }
    // Moves the deadline to a later time. It counts from the next attempt on.
    void extend(Instant deadline);
    // Lets this user pay for further rounds, since the call is his as well now.
    void set_payer(UserId user) { options_.payer = user; }
    // Returns when the attempt that was answered was sent.
    Instant attempt_started() const { return attempt_started_; }
    Instant poll_until() const { return options_.poll_until; }
    bool ambiguous() const { return policy_.ambiguous(); }
    Error final_error(const Error& last) const { return policy_.final_error(last); }

private:
    enum class State : uint8_t { idle, asking, waiting };

    void reset(const Options& options);
    void forget_poll();
    void begin(const Options& options, Done done);
    void new_round();
    void ask_next(Instant now);
    void ask(const Route& route, Instant now);
    void answer_for_ended_group(Instant now);
    void end_without_leader(Instant now);
    void watch_leader();
    void leader_changed();
    void wait_then_ask();
    void stop_waiting();
    void on_pause_over();
    void ask_again();
    Instant attempt_deadline(Instant now) const;
    Instant last_moment() const;
    void shorten_poll(wire::Forward& forward, Instant now) const;
    void on_forward_reply(Result<Answer> answer);
    void on_query_reply(Result<wire::QueryReply> reply);
    // Decides what follows after an attempt. `error` is null if the node's answer says why it ended.
    void judge(const AttemptEnd& ended, NodeId hint, const Error* error, GroupReply reply);
    void hold_back(GroupReply reply);
    void next_attempt(NextStep next, NodeId hint);
    bool reaches(NodeId node, Instant now) const;
    Route route_to(NodeId node, Instant now) const;
    void give_up();
    void end(Result<GroupReply> result);

    const Context& context_;
    State state_ = State::idle;
    Options options_;
    AttemptPolicy policy_{{}};
    std::variant<wire::Forward, wire::Query> request_;
    Done done_;
    Route asked_;  // goes through a relay if the balancer cannot reach the node, or not soon enough
    NodeId late_;  // the node that last let a direct attempt time out
    Upstreams::RequestId call_;
    std::vector<NodeId> tried_;  // in this round
    NodeId hint_;
    unsigned hops_ = 0;      // hints followed in this round
    unsigned attempts_ = 0;  // in all rounds
    unsigned timeouts_ = 0;
    unsigned rounds_ = 0;  // begun after the first
    Backoff backoff_;
    Instant attempt_started_;
    Instant seeking_since_;  // since then no leader has kept the request
    Error last_error_;
    OwnedTimer timer_;
    LeaderWait::Place awaits_leader_;
};

}  // namespace quern::balancer
