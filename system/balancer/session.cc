#include "system/balancer/session.h"

#include <algorithm>

#include "system/balancer/telemetry/audit.h"
#include "system/balancer/telemetry/request_meter.h"
#include "system/balancer/telemetry/tracer.h"
#include "system/base/client_limits.h"
#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/wire/client_operations.h"

namespace quern::balancer {

namespace {

bool hands_out_messages(const wire::Operation& operation) {
    return wire::operation_info(operation).has_any(wire::trait::bodies_out);
}

// Returns by how much the counted memory may differ from what is held, so that small changes are not counted one by
// one.
size_t slack(size_t held_bytes) { return std::clamp<size_t>(held_bytes / 4, 4 * 1024, 64 * 1024); }

// What a connection costs even if it does nothing.
constexpr size_t session_bytes = 8 * 1024;

// Says whether answering the operation only adds to what the balancer holds for the client.
Budget::Need need_of(const wire::Operation& operation) {
    const bool more = wire::operation_info(operation).has_any(wire::trait::bodies_in | wire::trait::bodies_out);
    return more ? Budget::Need::more : Budget::Need::less;
}

// Such requests are rationed, so a bulk of data must not count as them.
bool asks_catalogue(const wire::Operation& operation) {
    if (const auto* cut = std::get_if<wire::CutRequest>(&operation)) return cut->group == metadata_group;
    return !wire::operation_info(operation).has_any(wire::trait::unthrottled);
}

}  // namespace

Session::Session(const Context& context, SessionOwner& owner, uint64_t number,
                 std::unique_ptr<link::FrameConnection> connection, Identity identity)
    : context_(context),
      owner_(owner),
      number_(number),
      connection_(std::move(connection)),
      identity_(std::move(identity)) {
    connection_->set_handler(*this);
    connection_->set_body_bytes_max(limits::frame_bytes_max_client);
    identity_.tenant.connection = this;
    identity_.release = {connection_->protocol_version(), !connection_->channel().binding.empty()};
    identity_.secure = !connection_->channel().binding.empty() || connection_->channel().tls_ended_at_proxy;
    identity_.address = connection_->peer().host;
    if (!context.options.names_askers) return;
    identity_.asker =
        Buffer::copy_of(identity_.user_name() + " " + identity_.key_id() + " " + connection_->peer().host);
}

Session::~Session() {
    while (withdraw_one()) {}
    context_.catalogue.cancel(user_fetch_);
    context_.budget.leave(identity_.tenant);
}

void Session::start() {
    Result<void> entered = context_.budget.enter(identity_.tenant);
    if (entered) entered = hold(0, Budget::Need::more);
    if (!entered) end(entered.error());
}

// --- memory

size_t Session::held_bytes() const { return session_bytes + connection_->held_bytes() + requests_bytes_; }

Result<void> Session::hold(size_t more, Budget::Need need) {
    const size_t wanted = held_bytes() + more;
    if (wanted <= identity_.tenant.bytes) return {};
    return context_.budget.hold(identity_.tenant, wanted + slack(wanted), need);
}

// Corrects the counted memory after answers came or left.
void Session::settle() {
    if (state_ == State::ended) return;
    const size_t held = held_bytes();
    if (held > identity_.tenant.bytes) {
        Result<void> paid = hold(0, Budget::Need::kept);
        if (!paid) yield(paid.error());
    } else if (identity_.tenant.bytes > held + 2 * slack(held)) {
        (void)context_.budget.hold(identity_.tenant, held + slack(held), Budget::Need::kept);
    }
}

bool Session::on_frame_begins(link::FrameConnection&, size_t bytes) {
    Result<void> room = hold(bytes, Budget::Need::more);
    if (!room) no_room_ = std::move(room.error());
    return room.has_value();
}

void Session::holds_less(size_t bytes) {
    QUERN_ASSERT(requests_bytes_ >= bytes);
    requests_bytes_ -= bytes;
}

void Session::check_invariants() const {
    size_t bytes = 0;
    for (const auto& [id, request] : active_) bytes += request->held_bytes();
    QUERN_ASSERT(turn_ == 0 ? bytes == requests_bytes_ : bytes <= requests_bytes_);
    QUERN_ASSERT(active_.size() <= context_.env.tuning.requests_per_connection_max);
    QUERN_ASSERT(bytes + connection_->queued_bytes() <= identity_.tenant.bytes);
}

void Session::on_sent(link::FrameConnection&) { settle(); }

// --- requests -----------------------------------------------------------------------------------------

void Session::on_frame(link::FrameConnection&, wire::Frame frame) {
    if (state_ == State::ended) return;
    if (frame.body.size() > context_.env.tuning.small_request_bytes_max) return take_large(std::move(frame));
    handle(std::move(frame));
    if (state_ != State::ended) take_turns();
}

// Handles a large frame. It waits for its user's turn before it is decoded, since the user may have thousands of
// connections with such a frame on each.
void Session::take_large(wire::Frame frame) {
    const UserId user = identity_.tenant.user;
    const bool has_turn = std::exchange(frames_free_, 0) > 0;
    if (has_turn || context_.turns.step(user) || PLANTED(whoever_sends_most_is_read)) {
        const Instant begun = context_.env.clock.now();
        handle(std::move(frame));
        if (!has_turn) context_.turns.spent(user, context_.env.clock.now() - begun);
        return;
    }
    QUERN_ASSERT(turn_ == 0);
    connection_->pause_reading();
    const size_t bytes = frame.body.size();
    requests_bytes_ += bytes;
    turn_ = context_.turns.wait(user, [this, bytes, frame = std::move(frame)]() mutable {
        turn_ = 0;
        holds_less(bytes);
        handle(std::move(frame));
        if (state_ != State::ended) connection_->resume_reading();
    });
}

void Session::take_turns() {
    if (frames_free_ > 0) {
        --frames_free_;
        return;
    }
    if (context_.turns.step(identity_.tenant.user) || PLANTED(whoever_sends_most_is_read)) return;
    QUERN_ASSERT(turn_ == 0);
    connection_->pause_reading();
    turn_ = context_.turns.wait(identity_.tenant.user, [this] {
        turn_ = 0;
        frames_free_ = context_.env.tuning.frames_after_wait - 1;
        connection_->resume_reading();
    });
}

void Session::handle(wire::Frame frame) {
    QUERN_ASSERT(state_ != State::ended);
    switch (frame.kind) {
        case wire::FrameKind::request: return on_request(std::move(frame));
        case wire::FrameKind::cancel:
            abandon(frame.request_id);
            settle();
            return end_if_drained();
        case wire::FrameKind::ping: return answer_ping(frame);
        case wire::FrameKind::goodbye: connection_->cut_short({}); return ended();
        default:
            QUERN_ASSERT(!PLANTED(client_frames_asserted));
            return end(Error(ErrorCode::protocol_error, "clients may not send frames of this kind"));
    }
}

void Session::answer_ping(const wire::Frame& frame) {
    Result<wire::Ping> ping = wire::decode_ping(frame);
    if (!ping) return end(std::move(ping.error()));
    identity_.release.note_ping();
    if (connection_->queued_bytes() > 0) return;  // the answers on their way show as much
    connection_->send_answer(
        wire::encode_frame(wire::FrameKind::pong, frame.request_id, wire::encode(wire::Pong{ping->sent, {}, {}}).head));
    settle();
}

void Session::on_request(wire::Frame frame) {
    const uint64_t id = frame.request_id;
    if ((id == 0 && !PLANTED(request_number_zero)) || active_.contains(id)) {
        return end(Error(ErrorCode::protocol_error, "the request ID is 0 or already in use"));
    }
    if (frame.skipped_bytes > 0) return refuse(id, nullptr, no_room_);
    if (frame.head_bytes > limits::request_head_bytes_max) {
        return refuse(id, nullptr,
                      Error(ErrorCode::frame_too_large, "the request is too long, not counting its messages",
                            limits::request_head_bytes_max, frame.head_bytes));
    }
    Result<wire::Request> request = wire::decode_request(frame.body, frame.head_bytes);
    if (!request && request.error().code == ErrorCode::unsupported_operation) {
        return refuse(id, nullptr, std::move(request.error()));
    }
    if (!request) return end(request.error());
    identity_.release.note(*request);
    ++context_.load.requests;
    Arrived arrived;
    arrived.id = id;
    arrived.came = context_.env.clock.now();
    arrived.deadline = deadline_of(*request, arrived.came);
    arrived.request = std::move(*request);
    arrived.body = std::move(frame.body);
    arrived.head_bytes = frame.head_bytes;
    Result<void> admitted = admit(arrived);
    if (!admitted) return refuse(id, &arrived.request.operation, std::move(admitted.error()));
    ++context_.load.inflight;
    requests_bytes_ += request_bytes(arrived);
    std::unique_ptr<ActiveRequest>& slot = active_[id];
    slot = make_request(context_, *this, identity_, std::move(arrived));
    slot->start();
}

Result<void> Session::admit(const Arrived& arrived) {
    if (state_ == State::draining) {
        return fail(ErrorCode::shutting_down, "this balancer is stopping");
    }
    if (const size_t most = context_.env.tuning.requests_per_connection_max; active_.size() >= most) {
        return fail(Error(ErrorCode::overloaded, "too many requests in flight on this connection",
                          static_cast<int64_t>(most), static_cast<int64_t>(active_.size()) + 1));
    }
    const size_t unread_max = context_.env.tuning.unread_answer_bytes_max;
    if (connection_->queued_bytes() > unread_max && hands_out_messages(arrived.request.operation)) {
        return fail(Error(ErrorCode::overloaded, "the client is not reading its responses",
                          static_cast<int64_t>(unread_max), static_cast<int64_t>(connection_->queued_bytes())));
    }
    if (asks_catalogue(arrived.request.operation)) {
        Result<void> may =
            context_.budget.ask_catalogue(identity_.tenant, arrived.body.size(), context_.env.clock.now());
        if (!may) return may;
    }
    return hold(request_bytes(arrived), need_of(arrived.request.operation));
}

Instant Session::deadline_of(const wire::Request& request, Instant now) const {
    if (request.deadline_ms <= 0) return now + context_.env.tuning.request_timeout;
    return now + Duration::milliseconds(
                     std::min(request.deadline_ms, context_.env.tuning.request_deadline_max.to_milliseconds()));
}

void Session::refuse(uint64_t id, const wire::Operation* operation, Error error) {
    context_.meter.count(operation, error.code);
    wire::Response response;
    response.error = std::move(error);
    send(id, wire::encode(response));
    settle();
}

void Session::send(uint64_t id, wire::Encoded response) {
    if (identity_.release.may_be_first()) response = identity_.release.readable(std::move(response));
    BufferChain frame = wire::encode_frame(wire::FrameKind::response, id, std::move(response.head),
                                           std::move(response.attachments), connection_->body_checksum());
    connection_->send_answer(std::move(frame));
}

void Session::answer(uint64_t id, ErrorCode code, wire::Encoded response) {
    const ActiveRequest& answered = *active_.at(id);
    context_.meter.count(&answered.request().operation, code, context_.env.clock.now() - answered.came());
    if (PLANTED(places_not_given_back) && (code == ErrorCode::outcome_unknown || code == ErrorCode::unavailable))
        ++context_.load.inflight;
    context_.tracer.on_answer(answered, code, response);
    context_.audit.on_answer(identity_, connection_->peer(), answered.request(), code, response.head);
    send(id, std::move(response));
    withdraw(id);
    if (state_ == State::open && code == ErrorCode::unauthenticated) return end(Identity::gone());
    settle();
    end_if_drained();
}

// Withdraws a request whose client does not wait for the answer. If it may still take effect, the audit log gets it.
void Session::abandon(uint64_t id) {
    const auto found = active_.find(id);
    if (found == active_.end()) return;
    if (found->second->overdue(context_.env.clock.now()))
        context_.env.metrics.counter("balancer_deadlines_missed_total").add();
    if (found->second->may_take_effect()) {
        context_.audit.on_answer(identity_, connection_->peer(), found->second->request(), ErrorCode::outcome_unknown,
                                 {});
    }
    withdraw(id);
}

void Session::withdraw(uint64_t id) {
    auto found = active_.find(id);
    if (found == active_.end()) return;
    const std::unique_ptr<ActiveRequest> request = std::move(found->second);
    active_.erase(found);
    QUERN_ASSERT(context_.load.inflight > 0);
    --context_.load.inflight;
    holds_less(request->held_bytes());
}

bool Session::withdraw_one() {
    if (active_.empty()) return false;
    abandon(active_.begin()->first);
    return true;
}

void Session::check_progress() {
    const uint64_t delivered = connection_->delivered_bytes();
    if (connection_->queued_bytes() > 0 && delivered == delivered_bytes_before_) {
        return yield(Error(ErrorCode::overloaded, "the client has stopped reading its responses"));
    }
    delivered_bytes_before_ = delivered;
    const Duration frame_time = context_.env.tuning.frame_time_max;
    if (connection_->frame_begun() < context_.env.clock.now() - frame_time) {
        return end(Error(ErrorCode::deadline_exceeded, "a request was not complete " +
                                                           std::to_string(frame_time.to_milliseconds() / 1000) +
                                                           " s after it began to arrive"));
    }
    settle();
    if (state_ != State::ended) check_user();
}

// Ends an idle connection, too, if its user or key was deleted.
void Session::check_user() {
    const Instant now = context_.env.clock.now();
    const metadata::UserRecord* user = nullptr;
    const metadata::Lookup found = context_.catalogue.cache().find_user_by_key(identity_.key_id(), now, &user);
    if (found == metadata::Lookup::absent) return end(Identity::gone());
    if (found == metadata::Lookup::found) {
        if (!identity_.is(*user)) return end(Identity::gone());
        identity_.tenant.weight = weight_of(*user);
        return;
    }
    context_.catalogue.cancel(user_fetch_);
    user_fetch_ =
        context_.catalogue.fetch_user(identity_.tenant, identity_.key_id(),
                                      now + context_.env.tuning.user_check_timeout, [this](Result<FoundUser> fetched) {
                                          user_fetch_ = {};
                                          if (fetched && !(fetched->record && identity_.is(*fetched->record)))
                                              end(Identity::gone());
                                      });
}

// --- the end ------------------------------------------------------------------------------------------

void Session::drain() {
    if (state_ != State::open) return;
    state_ = State::draining;
    end_if_drained();
}

bool Session::end_next_poll() {
    QUERN_ASSERT(state_ != State::open);
    const auto next = active_.upper_bound(drained_);
    if (next == active_.end()) return false;
    drained_ = next->first;
    next->second->end_poll();
    return true;
}

void Session::end_if_drained() {
    if (state_ != State::draining || !active_.empty()) return;
    end(Error(ErrorCode::shutting_down, "this balancer is stopping"));
}

// Says goodbye and ends. What is still queued is sent after the session has given back its memory. If that is much, it
// is sent only when the balancer stops, to clients that have to find another one.
void Session::end(const Error& reason) {
    const bool much = connection_->queued_bytes() > context_.env.tuning.write_bytes_target;
    if (much && reason.code != ErrorCode::shutting_down) return yield(reason);
    if (state_ == State::ended) return;
    connection_->send(wire::encode_goodbye(reason));
    ended();
}

// Ends at once, since others need the room. Answers that are still queued are not sent.
void Session::yield(const Error& why) {
    if (state_ == State::ended) return;
    connection_->cut_short(wire::encode_goodbye(why));
    ended();
}

void Session::on_closed(link::FrameConnection&, const Error&) { ended(); }

void Session::ended() {
    if (state_ == State::ended) return;
    state_ = State::ended;
    connection_->close();
    context_.turns.leave(identity_.tenant.user, turn_);
    context_.catalogue.cancel(std::exchange(user_fetch_, {}));
    context_.budget.leave(identity_.tenant);
    owner_.session_ended(*this);
}

}  // namespace quern::balancer
