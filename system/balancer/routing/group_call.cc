#include "system/balancer/routing/group_call.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/balancer/budget.h"
#include "system/balancer/catalogue_client.h"
#include "system/balancer/routing/leader_table.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/prng.h"
#include "system/base/tuning.h"

namespace quern::balancer {

GroupCall::GroupCall(const Context& context)
    : context_(context),
      backoff_(context.env.tuning.call_backoff_min, context.env.tuning.call_backoff_max, 100),
      timer_(context.env.timers) {}

GroupCall::~GroupCall() { cancel(); }

void GroupCall::cancel() {
    if (state_ == State::asking) context_.upstreams.cancel(call_);
    stop_waiting();
    state_ = State::idle;
}

void GroupCall::extend(Instant deadline) { options_.deadline = std::max(options_.deadline, deadline); }

void GroupCall::forward(const Options& options, wire::Forward request, Done done) {
    request_ = std::move(request);
    reset(options);
    begin(options, std::move(done));
    forget_poll();
}

// Frees the poll's bytes. Polls may wait for long, and in great numbers, so the bytes are made anew if one has to be
// sent again.
void GroupCall::forget_poll() {
    if (options_.poll != nullptr) std::get<wire::Forward>(request_).request = {};
}

void GroupCall::query(const Options& options, wire::Query query, Done done) {
    request_ = std::move(query);
    reset(options);
    begin(options, std::move(done));
}

void GroupCall::forward_again(const wire::ForwardHeader& header, Done done) {
    auto& forward = std::get<wire::Forward>(request_);
    const uint32_t head_bytes = forward.header.request_head_bytes;
    forward.header = header;
    forward.header.request_head_bytes = head_bytes;
    options_.group = header.group;
    begin(Options(options_), std::move(done));
}

void GroupCall::become_poll(const wire::Request& poll, Instant until, Instant deadline) {
    QUERN_ASSERT(state_ == State::idle);
    options_.poll = &poll;
    options_.poll_until = until;
    options_.deadline = deadline;
}

void GroupCall::reset(const Options& options) {
    policy_ = AttemptPolicy({options.mutates, options.repeatable});
    attempts_ = 0;
    timeouts_ = 0;
    late_ = NodeId{};
    rounds_ = 0;
    backoff_.reset();
    if (options.payer) context_.budget.retries(options.payer).call_begun();
}

void GroupCall::begin(const Options& options, Done done) {
    QUERN_ASSERT(state_ == State::idle);
    seeking_since_ = context_.env.clock.now();
    options_ = options;
    done_ = std::move(done);
    last_error_ = Error(ErrorCode::unavailable, "no node of the group is connected");
    new_round();
    ask_next(seeking_since_);
}

void GroupCall::new_round() {
    tried_.clear();
    hint_ = NodeId{};
    hops_ = 0;
}

void GroupCall::ask_next(Instant now) {
    if (context_.leaders.has_ended(options_.group)) return answer_for_ended_group(now);
    const bool may_go_elsewhere =
        options_.leader_patience > Duration::zero() && (!policy_.ambiguous() || options_.leaves_in_doubt);
    NodeId node = std::exchange(hint_, NodeId{});
    if (!node || !context_.upstreams.connected(node)) {
        node = context_.leaders.pick(options_.group, tried_);
        // An attempt at a silent node would leave the outcome unknown, and so tie the request to this group.
        if (node && may_go_elsewhere && context_.upstreams.suspect(node)) node = {};
    }
    if (context_.env.faults.cut_off_from(options_.group)) node = {};
    if (!node && may_go_elsewhere &&
        context_.leaders.leaderless_for(options_.group, options_.newest_partition, now) >= options_.leader_patience) {
        return end_without_leader(now);
    }
    if (!node || now >= last_moment()) return wait_then_ask();
    ask(node == context_.leaders.leader(options_.group) ? route_to(node, now) : Route{node}, now);
}

void GroupCall::ask(const Route& route, Instant now) {
    QUERN_ASSERT(state_ != State::asking);
    if (std::find(tried_.begin(), tried_.end(), route.node) == tried_.end()) tried_.push_back(route.node);
    if (++attempts_ > 1) ++context_.load.retries;
    state_ = State::asking;
    asked_ = route;
    attempt_started_ = now;
    const Instant deadline = attempt_deadline(now);
    if (auto* forward = std::get_if<wire::Forward>(&request_)) {
        const bool changed = attempts_ > 1 || forward->request.empty();
        if (options_.poll != nullptr && changed) shorten_poll(*forward, now);
        // The node stops a little earlier than this call does, so that its refusal arrives as "not done".
        const int64_t left = (deadline - now).to_milliseconds();
        forward->header.deadline_ms = std::max<int64_t>(1, left - std::min<int64_t>(50, left / 10));
        forward->header.first_attempt = !policy_.ambiguous();
        call_ = context_.upstreams.ask(asked_, *forward, deadline,
                                       [this](Result<Answer> answer) { on_forward_reply(std::move(answer)); });
        forget_poll();
    } else {
        call_ = context_.upstreams.ask(asked_, std::get<wire::Query>(request_), deadline,
                                       [this](Result<wire::QueryReply> reply) { on_query_reply(std::move(reply)); });
    }
    // The relay may wait long for a node that has vanished.
    if (asked_.relay && options_.repeatable) watch_leader();
}

// Nobody answers for a group that has ended. It has no queue any more: what is to be dropped there is gone, and whoever
// asks for anything else has an old record.
void GroupCall::answer_for_ended_group(Instant now) {
    using Kind = wire::ForwardHeader::Kind;
    state_ = State::waiting;
    timer_.start(now, [this] {
        const auto* forward = std::get_if<wire::Forward>(&request_);
        if (forward == nullptr) return end(fail(ErrorCode::invalid_argument, "the group has been retired"));
        GroupReply reply;
        const bool drops = forward->header.kind == Kind::drop_queue || forward->header.kind == Kind::drop_copy;
        if (!drops) reply.answer.summary.error = Error(ErrorCode::stale_catalogue, "the group has been retired");
        end(std::move(reply));
    });
}

void GroupCall::end_without_leader(Instant now) {
    state_ = State::waiting;
    timer_.start(now, [this] {
        const Outcome outcome = policy_.ambiguous() ? Outcome::unknown : Outcome::not_applied;
        end(fail(Error(ErrorCode::not_leader, "the partition's group has no leader").with_outcome(outcome)));
    });
}

void GroupCall::watch_leader() {
    QUERN_ASSERT(!awaits_leader_);
    awaits_leader_ = context_.leader_wait.wait(options_.group, options_.payer, [this] { leader_changed(); });
}

void GroupCall::leader_changed() {
    awaits_leader_ = {};
    if (context_.leaders.leader(options_.group) == asked_.node) return watch_leader();  // old news
    context_.upstreams.cancel(call_);
    const Error error =
        Error(ErrorCode::connection_reset, "another node leads the group now").with_outcome(Outcome::unknown);
    judge({error.code, error.outcome}, NodeId{}, &error, {});
}

Instant GroupCall::attempt_deadline(Instant now) const {
    if (!options_.repeatable) return options_.deadline;
    const Tuning& tuning = context_.env.tuning;
    Duration timeout = options_.attempt_timeout > Duration::zero() ? options_.attempt_timeout : tuning.attempt_timeout;
    for (unsigned i = 0; i < timeouts_ && timeout < tuning.attempt_timeout_max; ++i) timeout = timeout * 2;
    const Instant parked = std::max(now, options_.poll_until);
    return std::min(options_.deadline, parked + timeout);
}

void GroupCall::shorten_poll(wire::Forward& forward, Instant now) const {
    wire::Request request = *options_.poll;
    const Duration left = options_.poll_until - now;
    std::get<wire::ReceiveRequest>(request.operation).wait_ms = std::max<int64_t>(0, left.to_milliseconds());
    wire::Encoded encoded = wire::encode(request);
    forward.header.request_head_bytes = static_cast<uint32_t>(encoded.head.size());
    BufferChain body(std::move(encoded.head));
    body.append(encoded.attachments);
    forward.request = body.flatten();
}

// --- answers ------------------------------------------------------------------------------------------

void GroupCall::on_forward_reply(Result<Answer> answer) {
    if (!answer) {
        const Error& error = answer.error();
        return judge({error.code, error.outcome}, NodeId{}, &error, {});
    }
    const AttemptEnd ended{answer->summary.error.code, answer->summary.error.outcome};
    const NodeId leader = answer->summary.leader;
    GroupReply reply;
    reply.answer = std::move(*answer);
    judge(ended, leader, nullptr, std::move(reply));
}

void GroupCall::on_query_reply(Result<wire::QueryReply> answer) {
    if (!answer) {
        const Error& error = answer.error();
        return judge({error.code, error.outcome}, NodeId{}, &error, {});
    }
    const AttemptEnd ended{answer->error.code, answer->error.outcome};
    const NodeId leader = answer->leader;
    GroupReply reply;
    reply.reply = std::make_unique<wire::QueryReply>(std::move(*answer));
    judge(ended, leader, nullptr, std::move(reply));
}

void GroupCall::judge(const AttemptEnd& ended, NodeId hint, const Error* error, GroupReply reply) {
    QUERN_ASSERT(state_ == State::asking);
    const Instant now = context_.env.clock.now();
    if (now - attempt_started_ >= context_.env.tuning.parked_attempt_min) seeking_since_ = now;
    reply.node = asked_.node;
    stop_waiting();
    state_ = State::waiting;
    NextStep next = policy_.judge(ended);
    // The link or the relay had no room for more of this user. That says nothing about the leader.
    const bool no_room = error != nullptr && ended.code == ErrorCode::overloaded;
    if (no_room && next != NextStep::give_up) next = NextStep::ask_later;
    if (next == NextStep::deliver) {
        context_.leaders.answered(options_.group);
        if (ended.code == ErrorCode::ok) context_.leaders.learned(options_.group, asked_.node);
        if (context_.env.faults.fire(FaultPoint::answer_held_back)) return hold_back(std::move(reply));
        return end(std::move(reply));
    }
    if (ended.code == ErrorCode::timed_out) {
        ++timeouts_;
        if (!asked_.relay) late_ = asked_.node;
    }
    // The client left only a moment for this attempt. That it timed out says nothing about the leader.
    const bool hurried = ended.code == ErrorCode::timed_out && now >= last_moment() &&
                         now - attempt_started_ < context_.env.tuning.telling_attempt_min;
    last_error_ = error != nullptr
                      ? *error
                      : Error(ended.code, fmt::format("node {} said {}", asked_.node.value, error_name(ended.code)));
    if (const std::string& reason = reply.answer.summary.error.detail;
        !reason.empty() && ended.code == ErrorCode::unavailable)
        last_error_.detail += ": " + reason;
    if (hurried && next != NextStep::give_up) return wait_then_ask();
    next_attempt(next, hint);
}

// Delivers the answer up to a second later, as if it had come a slow way.
void GroupCall::hold_back(GroupReply reply) {
    const Duration delay = Duration::milliseconds(int64_t{1} << bounded(context_.env.entropy.next(), 11));
    timer_.start(std::min(options_.deadline, context_.env.clock.now() + delay),
                 [this, late = std::move(reply)]() mutable { end(std::move(late)); });
}

void GroupCall::next_attempt(NextStep next, NodeId hint) {
    if (next == NextStep::give_up) return give_up();
    if (next == NextStep::ask_later) return wait_then_ask();
    const Instant now = context_.env.clock.now();
    LeaderTable& leaders = context_.leaders;
    leaders.not_leader(options_.group, asked_.node);
    if (hint && !leaders.may_lead(options_.group, hint)) context_.catalogue.hurry();  // the group has moved
    if (next == NextStep::ask_leader && hint && hint != asked_.node && leaders.may_lead(options_.group, hint)) {
        leaders.learned(options_.group, hint);
        if (hops_++ >= context_.env.tuning.hops_max) return wait_then_ask();
        // This balancer may not reach the leader, while the node that named it does. That node may be the relay itself.
        const NodeId between = asked_.relay ? asked_.relay : asked_.node;
        if (!reaches(hint, now) && hint != between && !PLANTED(relays_never_used)) return ask({hint, between}, now);
        hint_ = hint;
    }
    ask_next(now);
}

// True if the node can be asked directly. One that let us wait before may have only a slow way to us.
bool GroupCall::reaches(NodeId node, Instant now) const {
    return context_.upstreams.connected(node) && node != late_ &&
           context_.upstreams.answers_within(node, attempt_deadline(now) - now);
}

// Returns the direct way, unless the answer would come too late on it and another replica is near enough to relay.
Route GroupCall::route_to(NodeId node, Instant now) const {
    if (reaches(node, now) || PLANTED(relays_never_used)) return {node};
    for (const NodeId other : context_.leaders.replicas(options_.group)) {
        if (other != node && reaches(other, now) && !context_.upstreams.suspect(other)) return {node, other};
    }
    return {node};
}

// Returns when the call gives up. A poll waits for messages as long as its client likes, but for a leader only as long
// as any request.
Instant GroupCall::last_moment() const {
    if (options_.poll == nullptr) return options_.deadline;
    return std::min(options_.deadline, seeking_since_ + (options_.deadline - options_.poll_until));
}

void GroupCall::wait_then_ask() {
    QUERN_ASSERT(!awaits_leader_);
    const Instant now = context_.env.clock.now();
    if (now >= last_moment() || PLANTED(balancer_waits_for_no_leader)) {
        // The call must not end inside begin(), where the caller is still starting it.
        state_ = State::waiting;
        return timer_.start(now, [this] { give_up(); });
    }
    state_ = State::waiting;
    const Instant due = now + backoff_.next(context_.env.entropy.next());
    timer_.start(std::min(last_moment(), due), [this] { on_pause_over(); });
    awaits_leader_ = context_.leader_wait.wait(options_.group, options_.payer, [this] {
        awaits_leader_ = {};
        ask_again();
    });
}

// Begins the next round if its user can pay for it. Otherwise the call keeps its place among those who wait for a
// leader. To ask one that was found is free, since it is no guess.
void GroupCall::on_pause_over() {
    const Instant now = context_.env.clock.now();
    const bool free = !options_.payer || now >= last_moment();
    if (free || context_.budget.retries(options_.payer).take(rounds_, context_.load.inflight, now)) return ask_again();
    const auto spread =
        bounded(context_.env.entropy.next(), static_cast<uint64_t>(context_.env.tuning.unpaid_retry_pause.ns));
    const Instant due =
        now + context_.env.tuning.unpaid_retry_pause + Duration::nanoseconds(static_cast<int64_t>(spread));
    timer_.start(std::min(last_moment(), due), [this] { on_pause_over(); });
}

void GroupCall::stop_waiting() {
    timer_.cancel();
    if (awaits_leader_) context_.leader_wait.leave(options_.group, std::exchange(awaits_leader_, {}));
}

void GroupCall::ask_again() {
    QUERN_ASSERT(state_ == State::waiting);
    stop_waiting();
    const Instant now = context_.env.clock.now();
    if (now >= last_moment()) return give_up();
    ++rounds_;
    new_round();
    ask_next(now);
}

void GroupCall::give_up() { end(fail(policy_.final_error(last_error_))); }

void GroupCall::end(Result<GroupReply> result) {
    QUERN_ASSERT(state_ == State::waiting);
    state_ = State::idle;
    if (options_.payer && result && rounds_ > 0) context_.budget.retries(options_.payer).retried_call_succeeded();
    Done done = std::move(done_);
    done(std::move(result));
}

}  // namespace quern::balancer
