#include "system/link/link.h"

#include <algorithm>

#include <fmt/format.h>

#include "system/base/client_limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/telemetry/log.h"
#include "system/base/tuning.h"
#include "system/link/node_name.h"
#include "system/wire/peer_messages.h"

namespace quern::link {

namespace {

constexpr Duration silent_login_time = Duration::seconds(1);

std::string no_response_to(const char* step, const Endpoint& server) {
    return fmt::format("{} did not respond to the {}", server.to_string(), step);
}

// What a server says before it has proved itself ends up in logs and on terminals.
Error from_a_stranger(Error error) {
    error.detail = printable(error.detail, 500);
    return error;
}

}  // namespace

Link::Link(Env& env, Options options, LinkHandler& handler)
    : env_(env),
      options_(std::move(options)),
      handler_(handler),
      backoff_(options_.backoff_min, options_.backoff_max, 50),
      timer_(env.timers),
      deadline_timer_(env.timers) {}

Link::~Link() = default;

void Link::start() {
    QUERN_ASSERT(state_ == State::idle);
    dial();
}

void Link::dial_now() {
    if (state_ == State::waiting) dial();
}

void Link::rest() {
    QUERN_ASSERT(state_ == State::waiting);
    state_ = State::idle;
    timer_.cancel();
}

void Link::hang_up() {
    QUERN_ASSERT(state_ == State::up);
    QUERN_ASSERT(outstanding() == 0);
    state_ = State::idle;
    connection_.reset();
}

void Link::aim_at(Endpoint endpoint, ClusterId cluster) {
    QUERN_ASSERT(state_ == State::idle);
    options_.endpoint = std::move(endpoint);
    options_.cluster = cluster;
}

void Link::stop() {
    if (state_ == State::stopped) return;
    state_ = State::stopped;
    timer_.cancel();
    connection_.reset();
    fail_pending(Error(ErrorCode::connection_closed, "the link was stopped"));
}

void Link::dial() {
    state_ = State::dialing;
    if (options_.port == wire::Port::peer && options_.endpoint.port == 0) {
        return timer_.start(env_.clock.now(), [this] {
            drop(Error(ErrorCode::connection_refused, "the node has not reported its new address"), true);
        });
    }
    await_step("connection");
    env_.network.connect(options_.endpoint,
                         guard_.wrap([this, attempt = ++attempt_](Result<std::unique_ptr<Connection>> result) {
                             if (attempt == attempt_) connected(std::move(result));
                         }));
    if (env_.network.is_resolving(options_.endpoint.host)) await_resolution();
}

// The time that name servers take does not count against the peer. The network has a limit of its own for it.
void Link::await_resolution() {
    timer_.start(env_.clock.now() + options_.handshake_timeout, [this] {
        env_.network.is_resolving(options_.endpoint.host) ? await_resolution() : await_step("connection");
    });
}

// A client that waits for a response to its login sends nothing, so no reset tells it that the server has restarted.
// One that has been connected before tries again soon. If the server is only slow, that attempt has the whole timeout.
void Link::await_step(const char* step) {
    const auto ended_at = [this](const char* name) {
        return last_error_.detail.starts_with(no_response_to(name, options_.endpoint));
    };
    const bool may_be_slow =
        up_since_ == Instant{} || last_error_.code == ErrorCode::unavailable || ended_at(step) || ended_at("proof");
    Duration timeout = options_.handshake_timeout;
    if (options_.port == wire::Port::client && state_ != State::dialing && !may_be_slow)
        timeout = std::min(timeout, silent_login_time + greeting_took_ * 4);
    timer_.start(env_.clock.now() + timeout, [this, step, timeout] {
        drop(Error(ErrorCode::timed_out,
                   fmt::format("{} within {} ms", no_response_to(step, options_.endpoint), timeout.to_milliseconds())),
             false);
    });
}

void Link::connected(Result<std::unique_ptr<Connection>> result) {
    if (state_ != State::dialing) return;
    if (!result) return drop(std::move(result.error()), false);
    FrameConnection::Options options;
    options.body_bytes_max = options_.frame_bytes_max;
    connection_ = std::make_unique<FrameConnection>(env_, std::move(*result), options, *this);
    connection_->start();
    state_ = State::greeting;
    wire::Hello hello;
    hello.version_max = options_.version_max;
    hello.port = options_.port;
    hello.software = options_.software;
    greeted_ = env_.clock.now();
    connection_->send(wire::encode(hello));
    await_step("greeting");
}

void Link::handshake_frame(const wire::Frame& frame) {
    if (frame.kind == wire::FrameKind::goodbye) {
        Result<Error> reason = wire::decode_goodbye(frame);
        Error why = reason ? from_a_stranger(std::move(*reason)) : std::move(reason.error());
        if (why.code == ErrorCode::data_foreign) why.code = ErrorCode::unauthenticated;  // anybody may have said it
        // A client gives up after a few protocol errors in a row, so it may have them soon.
        const bool misunderstood = options_.port == wire::Port::client && why.code == ErrorCode::protocol_error;
        if (misunderstood) why.detail = options_.endpoint.to_string() + ": " + why.detail;
        // A cluster that is unavailable is starting or has no leader, which may be over in a moment.
        const bool refused = !misunderstood && why.code != ErrorCode::unavailable;
        return drop(std::move(why), refused);
    }
    if (state_ == State::greeting && frame.kind == wire::FrameKind::hello_reply) return hello_reply(frame);
    if (state_ == State::proving && frame.kind == wire::FrameKind::authenticate_reply) {
        return authenticate_reply(frame);
    }
    drop(Error(ErrorCode::protocol_error, "an unexpected frame in the handshake"), true);
}

void Link::hello_reply(const wire::Frame& frame) {
    Result<wire::HelloReply> reply = wire::decode_hello_reply(frame);
    if (!reply) return drop(std::move(reply.error()), true);
    server_ = *reply;
    greeting_took_ = std::min(greeting_took_, env_.clock.now() - greeted_);
    if (options_.node && server_.node && server_.node != options_.node) {
        return drop(
            Error(ErrorCode::connection_refused, fmt::format("node {} is at {} now, not node {}", server_.node.value,
                                                             options_.endpoint.to_string(), options_.node.value)),
            true);
    }
    if (options_.cluster && server_.cluster != options_.cluster) {
        return drop(Error(ErrorCode::unauthenticated, options_.endpoint.to_string() + " belongs to another cluster"),
                    true);
    }
    if (!options_.certificate.empty()) {
        Result<void> named = check_certificate(connection_->channel(), options_.certificate);
        if (!named) {
            named.error().detail = options_.endpoint.to_string() + ": " + named.error().detail;
            return drop(std::move(named.error()), true);
        }
    }
    for (uint64_t& word : nonce_.words) word = env_.entropy.next();
    wire::Authenticate message;
    message.name = options_.name;
    message.nonce = nonce_;
    message.proof = wire::asker_proof(options_.secret, login());
    state_ = State::proving;
    connection_->send(wire::encode(message));
    await_step("proof");
}

wire::Login Link::login() const {
    return {options_.port, server_.nonce, nonce_, connection_->channel().binding, options_.name};
}

void Link::authenticate_reply(const wire::Frame& frame) {
    Result<wire::AuthenticateReply> reply = wire::decode_authenticate_reply(frame);
    if (!reply) return drop(std::move(reply.error()), true);
    const bool needs_proof = reply->error.code == ErrorCode::ok || reply->error.code == ErrorCode::data_foreign;
    if (!needs_proof) return drop(from_a_stranger(std::move(reply->error)), true);
    const Digest expected = wire::server_proof(options_.secret, login());
    if (!equal_constant_time(expected, reply->proof)) {
        return drop(Error(ErrorCode::unauthenticated, "the server at " + options_.endpoint.to_string() +
                                                          " could not prove that it knows the secret"),
                    true);
    }
    if (reply->error.code != ErrorCode::ok) return drop(std::move(reply->error), true);
    server_.time = std::max(server_.time, reply->time);
    balancers_ = std::move(reply->balancers);
    state_ = State::up;
    up_since_ = env_.clock.now();
    timer_.cancel();
    backoff_.reset();
    handler_.on_link_up(*this, server_);
}

void Link::drop(Error reason, bool refused) {
    if (state_ == State::stopped) return;
    const bool held = state_ == State::up && env_.clock.now() - up_since_ > options_.backoff_max;
    connection_.reset();
    state_ = State::waiting;
    last_error_ = reason;
    const uint64_t random = env_.entropy.next();
    const Duration pause = refused                           ? backoff_.spread(options_.refusal_pause, random)
                           : held && options_.redial_at_once ? Duration::zero()
                                                             : backoff_.next(random);
    timer_.start(env_.clock.now() + pause, [this] { dial(); });
    Error lost(PLANTED(lost_connection_is_refusal) ? ErrorCode::connection_refused : ErrorCode::connection_reset,
               "the connection to " + options_.endpoint.to_string() + " was lost: " + reason.detail);
    fail_pending(lost);
    handler_.on_link_down(*this, reason);
}

void destroy_when_answered(Loop& loop, std::shared_ptr<Link> link) {
    link->stop();
    const bool all_posted = link->outstanding() == 0;
    loop.post([&loop, all_posted, doomed = std::move(link)]() mutable {
        if (!all_posted) destroy_when_answered(loop, std::move(doomed));
    });
}

void Link::set_secret(std::vector<uint8_t> secret, bool anew) {
    options_.secret = std::move(secret);
    if (!anew || state_ != State::up || PLANTED(old_secret_keeps_links)) return;
    drop(Error(ErrorCode::connection_closed, "one of the cluster's secrets was retired"), false);
}

void Link::fail_pending(const Error& reason) {
    deadline_timer_.cancel();
    if (pending_.size() == 0) return;
    lost_.push_back({.requests = std::exchange(pending_, {}), .reason = reason});
    if (lost_.size() == 1) on_answer_lost();
}

void Link::on_answer_lost() {
    for (size_t n = 0;
         (n < env_.tuning.link_requests_ended_per_turn || PLANTED(requests_end_in_one_turn)) && !lost_.empty(); ++n) {
        Lost& lost = lost_.front();
        size_t left = env_.tuning.link_requests_lined_up_per_turn;
        while (left > 0 && line_up(lost)) --left;
        if (left == 0) break;
        if (!lost.line.empty()) {
            const uint64_t id = lost.line.pop();
            std::optional<PendingRequests::Request> request = lost.requests.take(id);
            if (request) fail_request(id, std::move(*request), lost.reason);
        }
        if (lost.line.empty()) lost_.pop_front();
    }
    if (!lost_.empty()) env_.loop.post(guard_.wrap([this] { on_answer_lost(); }));
}

// Puts the next request in its user's line. Returns false if all are there.
bool Link::line_up(Lost& lost) {
    const auto* next = lost.requests.after(lost.last);
    if (next == nullptr) return false;
    lost.last = next->first;
    lost.line.push(next->second.user, 1, next->first);
    return true;
}

void Link::fail_request(uint64_t id, PendingRequests::Request request, const Error& if_sent) {
    const bool sent = request.waits == 0;
    post_error(id, {std::move(request.done), sent}, sent ? if_sent : full());
}

// Posts the error: the owner may be inside request() on another link, and must not be called there.
void Link::post_error(uint64_t id, Failed request, Error error) {
    failed_.emplace(id, std::move(request));
    env_.loop.post(guard_.wrap([this, id, error = std::move(error)]() mutable {
        auto failed = failed_.extract(id);
        if (failed) failed.mapped().done(fail(std::move(error)));
    }));
}

size_t Link::outstanding() const {
    size_t count = pending_.size();
    for (const Lost& lost : lost_) count += lost.requests.size();
    return count;
}

// The error for a request that was never sent.
Error Link::full() const {
    return Error(ErrorCode::overloaded,
                 "the link to " + options_.endpoint.to_string() + " was full, so the request was not sent");
}

bool Link::send(BufferChain frame) { return state_ == State::up && connection_->send(std::move(frame)); }

bool Link::send_first(BufferChain frame) { return state_ == State::up && connection_->send_first(std::move(frame)); }

uint64_t Link::request(wire::FrameKind kind, wire::Encoded message, Instant deadline,
                       Callback<void(Result<wire::Frame>)> done, UserId user) {
    const uint64_t id = next_request_++;
    if (state_ != State::up) {
        post_error(id, {std::move(done)},
                   Error(ErrorCode::connection_refused,
                         "not connected to " + options_.endpoint.to_string() + ": " + last_error_.detail));
        return id;
    }
    pending_.add(id, {env_.clock.now(), deadline, std::move(done), user});
    arm_deadline_timer();
    BufferChain frame = wire::encode_frame(kind, id, std::move(message.head), std::move(message.attachments),
                                           connection_->body_checksum());
    if (kind == wire::FrameKind::ping) {
        connection_->send_first(std::move(frame));
    } else if ((!pending_.any_waits() && connection_->queued_bytes() < env_.tuning.link_window_bytes) ||
               PLANTED(full_link_is_lost)) {
        connection_->send(std::move(frame));
    } else {
        pending_.wait(id, std::move(frame));
    }
    return id;
}

void Link::on_sent(FrameConnection&) { send_waiting(); }

void Link::send_waiting() {
    while (pending_.any_waits() && connection_->queued_bytes() < env_.tuning.link_window_bytes) {
        auto [request, frame] = pending_.next_to_send();
        request.sent = env_.clock.now();
        if (!connection_->send(std::move(frame))) return;
    }
}

void Link::check_invariants() const {
    const bool connected = state_ == State::greeting || state_ == State::proving || state_ == State::up;
    QUERN_ASSERT(connected == (connection_ != nullptr));
    if (state_ != State::up) QUERN_ASSERT(pending_.size() == 0);
    const bool connecting = state_ != State::up && state_ != State::idle && state_ != State::stopped;
    if (connecting) QUERN_ASSERT(timer_.pending());
    if (pending_.earliest_deadline() != Instant::never()) QUERN_ASSERT(deadline_timer_.pending());
    // Requests wait only while the window is full.
    if (pending_.any_waits() && connection_->open()) {
        QUERN_ASSERT(connection_->queued_bytes() >= env_.tuning.link_window_bytes);
    }
}

void Link::probe(Instant deadline) {
    if (state_ != State::up) return;
    const uint64_t id = request(wire::FrameKind::ping, wire::encode(wire::Ping{env_.clock.now()}), deadline,
                                [](const Result<wire::Frame>&) {});
    if (PendingRequests::Request* asked = pending_.find(id)) asked->probe = true;
}

bool Link::cancel(uint64_t request) {
    if (const auto failed = failed_.extract(request)) return failed.mapped().sent;
    std::optional<PendingRequests::Request> cancelled = pending_.take(request);
    for (auto lost = lost_.begin(); !cancelled && lost != lost_.end(); ++lost) cancelled = lost->requests.take(request);
    return !cancelled || cancelled->waits == 0;
}

void Link::arm_deadline_timer() {
    deadline_timer_.start_by(pending_.earliest_deadline(), [this] { on_deadlines_due(); });
}

Error Link::late() const {
    return Error(ErrorCode::timed_out, "no answer from " + options_.endpoint.to_string() + " in time");
}

void Link::on_deadlines_due() {
    const Instant now = env_.clock.now();
    const Error reason = late();
    bool gone = false;
    for (size_t n = 0; n < env_.tuning.link_requests_ended_per_turn || PLANTED(requests_end_in_one_turn); ++n) {
        const std::optional<uint64_t> due = pending_.first_due(now);
        if (!due) break;
        PendingRequests::Request request = *pending_.take(*due);
        gone = gone || (request.waits == 0 && silent(request));
        fail_request(*due, std::move(request), reason);
    }
    arm_deadline_timer();
    if (gone) drop(Error(ErrorCode::timed_out, "the peer has stopped answering"), false);
}

bool Link::silent(const PendingRequests::Request& request) const {
    if (heard() >= request.sent) return false;
    return request.probe ||
           (options_.silence_max > Duration::zero() && request.deadline - request.sent >= options_.silence_max);
}

void Link::on_frame(FrameConnection&, wire::Frame frame) {
    if (state_ != State::up) return handshake_frame(frame);
    // A request that still waits for room was not sent, so no frame can be its answer.
    const PendingRequests::Request* asked = pending_.find(frame.request_id);
    if (asked != nullptr && asked->waits == 0) {
        return pending_.take(frame.request_id)->done(std::move(frame));
    }
    if (frame.kind == wire::FrameKind::goodbye) {
        Result<Error> reason = wire::decode_goodbye(frame);
        return drop(reason ? std::move(*reason) : std::move(reason.error()), false);
    }
    handler_.on_link_frame(*this, std::move(frame));
}

void Link::on_closed(FrameConnection&, const Error& reason) {
    const bool stranger = state_ == State::greeting && reason.code == ErrorCode::protocol_error;
    if (!stranger || options_.port != wire::Port::client) return drop(reason, false);
    drop(Error(ErrorCode::protocol_error,
               options_.endpoint.to_string() + " does not respond as a Quern client port; check the endpoint"),
         false);
}

}  // namespace quern::link
