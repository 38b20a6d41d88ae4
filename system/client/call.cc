#include "system/client/call.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/client_limits.h"
#include "system/base/partial_failure.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/session/token_check.h"
#include "system/base/tuning.h"
#include "system/client/parted_call.h"

namespace quern::client {

namespace {

// A group that forgets a token guards against its copies only up to the horizon. Our estimate of the time may be ahead
// of the group's, so tokens end well before that.
constexpr int64_t token_ms_max = limits::request_horizon_ms_max - 10'000;

// True if the operation may take effect as soon as a connection has it. After that nobody may claim "not applied".
bool has_effect(const wire::Operation& operation) {
    return wire::mutates(operation) || std::holds_alternative<wire::TransferLeaderRequest>(operation);
}

}  // namespace

Call::Call(CallContext& context, uint64_t id, wire::Request request, BufferChain contents, Done done,
           const CallOptions& options)
    : context_(context),
      id_(id),
      request_(std::move(request)),
      contents_(std::move(contents)),
      done_(std::move(done)),
      options_(options),
      outcome_(has_effect(request_.operation)),
      backoff_(context.options().backoff_min / 2, context.options().backoff_max / 2, 100),
      timer_(context.env().timers) {
    timeout_ = options_.timeout > Duration::zero() ? options_.timeout : context_.options().request_timeout;
    begun_ = troubled_since_ = context_.env().clock.now();
    deadline_ = begun_ + timeout_ + poll_wait();
    request_.token = {};
    by_id_ = static_cast<bool>(request_.queue);
}

Call::~Call() {
    expect_no_longer();
    if (link_ != nullptr) {
        const bool sent = link_->cancel(link_request_);
        if (sent) link_->send(wire::encode_frame(wire::FrameKind::cancel, link_request_, {}));
    }
    // Without a token the call has ended, and its client may be gone.
    if (request_.token.session) end_token();
}

void Call::link_usable() {
    if (context_.env().clock.now() < last_moment()) attempt();  // else the timer is about to end it
}

// Returns how long the answer may take because the call itself asked to wait for messages.
Duration Call::poll_wait() const {
    const auto* receive = std::get_if<wire::ReceiveRequest>(&request_.operation);
    if (receive == nullptr) return Duration::zero();
    if (receive->wait_ms < 0) return Duration::milliseconds(limits::receive_wait_attribute_ms_max);
    return Duration::milliseconds(std::min(receive->wait_ms, limits::poll_wait_ms_max));
}

// Leaves a poll that is sent again only the rest of its wait. Otherwise its answer could come after the deadline.
void Call::shorten_wait(Instant now) {
    auto* receive = std::get_if<wire::ReceiveRequest>(&request_.operation);
    // The queue's own wait is not known here. It begins again, with an upper bound if the longest one would end too late.
    if (receive == nullptr || (receive->wait_ms < 0 && now + poll_wait() < deadline_)) return;
    if (receive->wait_ms < 0) receive->within_queue_wait = true;
    receive->wait_ms = std::clamp<int64_t>((wait_ends() - now).to_milliseconds() + 1, 0, poll_wait().to_milliseconds());
}

// Returns when the call gives up. A poll may wait for messages beyond the timeout, but not for a balancer that takes
// it.
Instant Call::last_moment() const { return std::min(deadline_, troubled_since_ + timeout_); }

// Returns how long an attempt may take, without the wait of a long poll. Some requests take a balancer several steps,
// which begin anew with each attempt: over a slow link the last step would never be reached. So once every endpoint has
// used up its time, the next attempts get twice as much, and so on.
Duration Call::attempt_time(Instant now) const {
    const Options& options = context_.options();
    const size_t endpoints = options_.endpoint ? 1 : options.endpoints.size();
    const size_t doublings = std::min<size_t>(used_up_ / endpoints, 16);
    const Duration longer = options.attempt_timeout * (int64_t{1} << doublings);
    return std::max(options.attempt_timeout, std::min(longer, last_moment() - now));
}

// True if the call uses the session that its caller has named. A delete does no harm if it comes twice, so no group
// need remember it for long. Only a partition does, since it must stay for as long as the delete may be retried.
bool Call::has_named_session() const {
    return options_.session && (by_id_ || !std::holds_alternative<wire::DeleteRequest>(request_.operation));
}

// Makes the token, once, when a connection has brought the time. It keeps its expiry on retries.
void Call::stamp() {
    if (!outcome_.has_effect() || !options_.token || request_.token.session) return;
    const Instant now = context_.env().clock.now();
    ClusterTime expires = ClusterTime::never();
    stamped_ = {};
    if (context_.cluster_time().known()) {
        const int64_t left_ms = context_.tokens().must_outlast(now) ? INT64_MAX : (deadline_ - now).to_milliseconds();
        stamped_ = context_.cluster_time().at(now);
        expires = stamped_.plus_ms(std::min(left_ms, token_ms_max));
    }
    if (options_.expires.ms != 0) expires = options_.expires;
    request_.token = has_named_session() ? Token{options_.session, 1 + refusals_remembered_, 1,
                                                 expires,          options_.sdk_call,        options_.attempt}
                                         : context_.tokens().begin(expires);
    stamped_at_ = now;
}

// Returns the earliest time at which the first attempt may have begun.
ClusterTime Call::begun() const {
    if (stamped_.ms > 0) return stamped_;
    const Instant now = context_.env().clock.now();
    const int64_t ago_ms = (now - stamped_at_).to_milliseconds() + 1;
    return ClusterTime{std::max<int64_t>(1, context_.cluster_time().at(now).ms - ago_ms)};
}

// Drops the token, so that the next attempt gets a new one. The old one must have done nothing, and never will. In a
// session that the caller has named, the number changes only after a refusal that the group remembers. Another call in
// that session is given the same refusals, and so comes to the same number.
void Call::restamp() {
    QUERN_ASSERT(!outcome_.in_doubt());
    end_token();
}

void Call::end_token() {
    const Token token = std::exchange(request_.token, {});
    if (!has_named_session()) context_.tokens().end(token);
}

void Call::attempt() {
    const Instant now = context_.env().clock.now();
    // This may be inside the call that began it, where no callback may run.
    if (now >= last_moment()) return timer_.start(now, [this] { deadline_passed(); });
    const Links::Choice choice = context_.links().choose(options_.endpoint);
    if (choice.link == nullptr) {
        timer_.start(last_moment(), [this] { deadline_passed(); });
        return context_.wait_for_link(*this);
    }
    timer_.cancel();
    if (PLANTED(new_token_for_each_attempt)) end_token();
    stamp();
    if (retries_ > 0) shorten_wait(now);
    // What may have been done to one queue of that name must not be sent to another, whose id came since.
    if (!outcome_.in_doubt() && !request_.queue && !request_.queue_name.empty()) {
        request_.queue = context_.queue_ids().find(request_.queue_name);
        id_from_cache_ = static_cast<bool>(request_.queue);
    }
    // A first attempt tells its time, too: it may arrive after its repetition. A call that repeats another sends none,
    // since a queue that was created lately would refuse it.
    const bool may_be_overtaken = request_.token.session && !options_.repeats && !PLANTED(first_attempt_without_time);
    const bool by_name = !request_.queue && !request_.queue_name.empty();
    request_.begun = by_name && (outcome_.in_doubt() || may_be_overtaken) ? begun() : ClusterTime{};
    request_.first_attempt = !outcome_.in_doubt() && !options_.repeats;
    // A send must stay with its partition. Leases that a receive leaves behind just expire.
    if (outcome_.in_doubt() && std::holds_alternative<wire::SendRequest>(request_.operation))
        request_.leader_patience_ms = 0;
    const Instant attempt_deadline = std::min(deadline_, now + attempt_time(now) + poll_wait());
    // The balancer stops a little earlier than this call does, so that its answer still arrives.
    const int64_t left_ms = (attempt_deadline - now - poll_wait()).to_milliseconds();
    request_.deadline_ms = std::max<int64_t>(1, left_ms - std::min<int64_t>(50, left_ms / 10));
    const Duration full = std::min(context_.options().attempt_timeout, timeout_);
    hurried_ = attempt_deadline - now - poll_wait() < full / 2;
    attempted_ = now;
    endpoint_ = choice.endpoint;
    link_ = choice.link;
    link_request_ = link_->request(wire::FrameKind::request, wire::encode(request_, contents_), attempt_deadline,
                                   [this](Result<wire::Frame> frame) { on_answer(std::move(frame)); });
    if (poll_wait() > Duration::zero()) return context_.links().expect_later(endpoint_);
    context_.links().expect_answer(endpoint_, context_.bytes_under_way());
    expected_ = true;
}

// --- answers ------------------------------------------------------------------------------------------

void Call::expect_no_longer() {
    if (std::exchange(expected_, false)) context_.links().expect_no_longer(endpoint_);
}

void Call::on_answer(Result<wire::Frame> frame) {
    expect_no_longer();
    const Duration had = Duration::milliseconds(request_.deadline_ms) + poll_wait();
    if (context_.env().clock.now() - attempted_ >= had) ++used_up_;
    link::Link* link = std::exchange(link_, nullptr);
    if (!frame) {
        if (frame.error().code == ErrorCode::timed_out) {
            link->send(wire::encode_frame(wire::FrameKind::cancel, link_request_, {}));
        }
        return on_attempt_lost(std::move(frame.error()));
    }
    Result<wire::Response> response = fail(ErrorCode::protocol_error, "the frame is not a response");
    if (frame->kind == wire::FrameKind::response) {
        response = wire::decode_response(frame->body, frame->head_bytes);
    }
    if (response) return on_response(std::move(*response));
    outcome_.attempt_ended(Outcome::unknown);
    Error error = std::move(response.error());
    error.outcome = outcome_.honest(Outcome::unknown);
    finish(fail(std::move(error)));
}

// Handles an attempt whose connection was lost, or that was not answered in time.
void Call::on_attempt_lost(Error error) {
    if (error.outcome == Outcome::unknown) troubled_since_ = context_.env().clock.now();
    // A balancer that got only what time another had left is not blamed. Otherwise a call that has time for one attempt
    // would begin with the bad balancer each time.
    if (!hurried_ || error.code != ErrorCode::timed_out) context_.links().failed(endpoint_);
    outcome_.attempt_ended(error.outcome);
    if (error.outcome == Outcome::unknown && !repeatable()) return finish(fail(std::move(error)));
    retry(error);
}

void Call::on_response(wire::Response&& response) {
    context_.cluster_time().saw(response.time, context_.env().clock.now());
    if (is_beyond_horizon(response.error)) context_.cluster_time().reset(response.time, context_.env().clock.now());
    if (response.error.code == ErrorCode::ok) return succeed(std::move(response));
    on_error_response(std::move(response));
}

// Asks again with the id to which a balancer has referred the call, unless something may have been done to an older
// queue. Returns false if it does not.
bool Call::ask_by_id(const wire::Response& response) {
    const bool referred = response.error.code == ErrorCode::stale_catalogue && response.queue && !request_.queue &&
                          response.error.outcome == Outcome::not_applied;
    if (!referred || outcome_.in_doubt()) return false;
    request_.queue = response.queue;
    context_.queue_ids().learn(request_.queue_name, response.queue);
    id_from_cache_ = true;
    last_error_ = response.error;
    refusal_ = {};                                 // it may have been about an older queue
    restamp();                                     // the token of a poll may have expired while it waited
    troubled_since_ = context_.env().clock.now();  // a balancer has taken it, and a poll may have waited there
    shorten_wait(troubled_since_);
    // A balancer whose copy of the catalogue is old may name the deleted queue again.
    if (std::exchange(referred_to_, response.queue) == response.queue) {
        retry(response.error);
    } else {
        backoff_.reset();  // an older queue was the reason for its pauses
        attempt();
    }
    return true;
}

// Asks again by name if the id that was taken for it is of a deleted queue, unless something may have been done to that
// queue. Returns false if it does not.
bool Call::ask_by_name(const wire::Response& response) {
    if (response.error.code != ErrorCode::queue_does_not_exist || !id_from_cache_) return false;
    context_.queue_ids().forget(request_.queue_name);
    if (outcome_.in_doubt()) return false;
    id_from_cache_ = false;
    request_.parts_known = {};
    refusal_ = {};
    troubled_since_ = context_.env().clock.now();  // a balancer has taken it, and a poll may have waited there
    request_.queue = {};
    restamp();
    shorten_wait(troubled_since_);
    attempt();
    return true;
}

// Handles the answer that the queue has other parts than the request knew of. Returns false for any other answer.
bool Call::take_parts(wire::Response& response) {
    const auto* told = std::get_if<wire::PartsResponse>(&response.body);
    if (response.error.code != ErrorCode::parts_changed || told == nullptr || !goes_to_parts(request_.operation))
        return false;
    outcome_.attempt_ended(response.error.outcome);
    troubled_since_ = context_.env().clock.now();  // a balancer has taken it, and a poll may have waited there
    const bool is_receive = std::holds_alternative<wire::ReceiveRequest>(request_.operation);
    // An SDK's retry looks for its reply in every partition before it takes new messages from any.
    const bool looks_up_first = is_receive && options_.sdk_call && options_.repeats;
    if (!by_id_ && (!outcome_.in_doubt() || looks_up_first)) {
        go_on_in_parts(*told);
        return true;
    }
    if (const auto known = context_.known_parts().find(told->parts.all.front().id)) known->learn(*told);
    const bool is_send = std::holds_alternative<wire::SendRequest>(request_.operation);
    const bool needs_one_part = by_id_ || is_send || is_receive;
    // A closing partition takes no new messages, but must still be asked whether an earlier attempt stored one there.
    const bool stores = is_send && !request_.token.only_looks_up();
    const bool closing = stores && !outcome_.in_doubt() && told->parts.is_closing(response.queue);
    // Another attempt of an SDK's send may have gone to a partition that this one has not asked yet.
    const bool must_ask_others = stores && request_.token.sdk_call;
    if (!needs_one_part || closing || must_ask_others || request_.parts_known == outdated_list) {
        response.error.outcome = outcome_.honest(Outcome::not_applied);
        response.error.detail = closing ? "the partition is closing" : "the queue's partitions have changed";
        if (outcome_.in_doubt()) response.error.detail += ", and the request may have been applied before that";
        response.error.advises = true;
        finish(std::move(response));
        return true;
    }
    // What may have been done to this part must not be done again to another one.
    request_.queue = response.queue;
    auto* receive = std::get_if<wire::ReceiveRequest>(&request_.operation);
    if (receive != nullptr && !by_id_ && !postponed_) {
        postponed_ = std::make_unique<Postponed>(Postponed{*told, std::exchange(receive->wait_ms, 0)});
        request_.leader_patience_ms =
            static_cast<uint32_t>(context_.env().tuning.leaderless_patience.to_milliseconds());
    }
    if (std::exchange(request_.parts_known, told->parts.version) < told->parts.version) {
        shorten_wait(troubled_since_);
        attempt();
    } else {
        retry(response.error);
    }
    return true;
}

void Call::go_on_in_parts(const wire::PartsResponse& told) {
    const Instant now = context_.env().clock.now();
    const std::unique_ptr<Call> self = context_.end(*this);
    end_token();
    auto* receive = std::get_if<wire::ReceiveRequest>(&request_.operation);
    if (postponed_) receive->wait_ms = postponed_->wait_ms;
    if (receive != nullptr && receive->wait_ms > 0) {
        shorten_wait(now);
        receive->wait_ms = receive->wait_ms_in(told.receive_wait_ms);
    }
    request_.queue = {};
    options_.timeout = std::max(Duration::milliseconds(1), last_moment() - now);
    context_.call_in_parts(id_, {request_, contents_, std::move(done_), options_, outcome_.in_doubt()}, told);
}

// --- retries ------------------------------------------------------------------------------------------

void Call::retry(const Error& why) {
    last_error_ = why;
    const Instant now = context_.env().clock.now();
    Instant due = now + backoff_.next(context_.env().entropy.next());
    // A poll waits for room as long as for messages, even if a pause outlasts its timeout.
    if (why.code == ErrorCode::over_limit && now < wait_ends()) troubled_since_ = due = std::min(due, wait_ends());
    timer_.start(std::min(due, last_moment()), [this] { on_retry_due(); });
}

void Call::on_retry_due() {
    const Instant now = context_.env().clock.now();
    if (now >= last_moment()) return deadline_passed();
    // The balancer that has just failed might use up another attempt, and the next one is about to be connected.
    if (!options_.endpoint && context_.links().stands_in(endpoint_)) {
        return timer_.start(std::min(now + context_.env().tuning.call_backoff_min, last_moment()),
                            [this] { on_retry_due(); });
    }
    const bool paid = context_.budget().take(retries_, context_.calls_under_way(), now);
    ++retries_;
    const bool found_no_room = last_error_.code == ErrorCode::over_limit && now >= wait_ends();
    if (!paid && found_no_room) return deadline_passed();
    if (!paid) return retry(Error(last_error_));
    attempt();
}

// Returns the best reason for the error text: what the cluster itself said, as long as a balancer is connected.
const Error& Call::reason() const {
    const Error& link = context_.links().last_error();
    const bool connected = context_.links().up_count() > 0;
    if (refusal_.code != ErrorCode::ok && connected) return refusal_;
    return last_error_.code == ErrorCode::ok || !connected ? link : last_error_;
}

void Call::deadline_passed() {
    Error error = reason();
    if (error.code == ErrorCode::insufficient_storage && last_error_.code != error.code) {
        error.detail += fmt::format("; after that: {}: {}", error_name(last_error_.code), last_error_.detail);
    }
    const bool refused = error.code == refusal_.code || error.code == ErrorCode::unavailable;
    if (refused && !outcome_.in_doubt()) {
        error.detail += fmt::format(" (tried for {} ms)", (context_.env().clock.now() - begun_).to_milliseconds());
    } else {
        error = Error(ErrorCode::timed_out,
                      fmt::format("no final response in time; last: {}: {}", error_name(error.code), error.detail));
    }
    // Only the queue can tell what became of an earlier call in the same session.
    const bool repeats_change = options_.repeats && outcome_.has_effect() && error.code != ErrorCode::over_limit;
    error.outcome = outcome_.honest(repeats_change ? Outcome::unknown : Outcome::not_applied);
    if (error.code == ErrorCode::timed_out && error.outcome == Outcome::not_applied) {
        // The usual advice for this code says that it may have been done.
        error.detail += fmt::format("{}; {}, and try again", no_change_remark, timeout_advice);
        error.advises = true;
    }
    finish(fail(std::move(error)));
}

void Call::refused(const Error& reason) {
    Error error = reason;
    error.outcome = outcome_.honest(Outcome::not_applied);
    finish(fail(std::move(error)));
}

// --- the end ------------------------------------------------------------------------------------------

void Call::succeed(wire::Response&& response) {
    if (retries_ > 0) context_.budget().retried_call_succeeded();
    context_.links().served_by(response.group ? response.leader : NodeId{});
    const auto* received = std::get_if<wire::ReceiveResponse>(&response.body);
    if (received != nullptr && received->messages.empty()) {
        if (postponed_) return go_on_in_parts(postponed_->told);
        if (request_.parts_known && outcome_.in_doubt()) response.error.outcome = Outcome::unknown;
    }
    QueueIds& ids = context_.queue_ids();
    if (std::holds_alternative<wire::DeleteQueueRequest>(request_.operation)) {
        ids.forget(request_.queue_name);
    } else if (request_.parts_known) {
        if (const auto known = context_.known_parts().find(response.queue)) known->confirm(request_.parts_known);
    } else {
        ids.learn(request_.queue_name, response.queue);
    }
    finish(std::move(response));
}

void Call::finish(Result<wire::Response>&& result) {
    const std::unique_ptr<Call> self = context_.end(*this);
    Done done = std::move(done_);
    // The client may be destroyed in `done`, so this object must not touch it afterwards.
    end_token();
    done(std::move(result));
}

}  // namespace quern::client
