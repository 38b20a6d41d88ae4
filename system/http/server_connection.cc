#include "system/http/server_connection.h"

namespace quern::http {

namespace {

using Parsed = RequestParser::State;

// Most requests fit the small space. Longer bodies get one of their size, up to the large one, while they come.
// During a long wait the read only has to show that the client goes away, or that its next request begins.
constexpr size_t tiny_space_bytes = 16;
constexpr size_t small_space_bytes = 2 * 1024;
constexpr size_t large_space_bytes = 64 * 1024;

}  // namespace

ServerConnection::ServerConnection(Env& env, std::unique_ptr<Connection> connection, const Limits& limits,
                                   ServerHandler& handler)
    : env_(env),
      limits_(limits),
      handler_(handler),
      parser_(limits.body_bytes_max),
      timer_(env.timers),
      connection_(std::move(connection)) {}

void ServerConnection::start(bool of_proxy) {
    const Duration patience = of_proxy ? std::max(limits_.idle_time, limits_.first_byte_time) : limits_.first_byte_time;
    set_deadline(env_.clock.now() + patience, WhenLate::end);
    read();
}

const Request* ServerConnection::head() const {
    return parser_.state() == Parsed::body || parser_.state() == Parsed::complete ? &parser_.request() : nullptr;
}

Duration ServerConnection::time_for(size_t bytes) const {
    return limits_.body_time +
           Duration::milliseconds(static_cast<int64_t>(bytes * 1000 / limits_.bytes_per_second_min));
}

// Each request moves the deadline several times, mostly to a later time. The timer follows only when it expires.
void ServerConnection::set_deadline(Instant deadline, WhenLate action) {
    deadline_ = deadline;
    when_late_ = action;
    timer_.start_by(deadline, [this] { on_timer(); });
}

void ServerConnection::on_timer() {
    if (env_.clock.now() < deadline_) return set_deadline(deadline_, when_late_);
    when_late_ == WhenLate::end ? end() : refuse(plain(408, "The request arrived too slowly."));
}

size_t ServerConnection::held_bytes() const {
    return std::max(space_.size(), space_wanted()) + parser_.held_bytes() + out_bytes_;
}

// --- reading

size_t ServerConnection::space_wanted() const {
    if (state_ == State::waiting && handler_.may_wait_long()) return tiny_space_bytes;
    if (state_ == State::reading && parser_.announced_bytes() > small_space_bytes) {
        return std::min(parser_.announced_bytes(), large_space_bytes);
    }
    return parser_.body_bytes() >= small_space_bytes ? large_space_bytes : small_space_bytes;
}

void ServerConnection::read() {
    if (read_under_way_ || input_closed_ || !unparsed_.empty() || ended()) return;
    if (space_.size() != space_wanted()) space_ = MutableBuffer(space_wanted());
    read_under_way_ = true;
    connection_->read(space_.span(), [this](Result<size_t> size) { on_read(std::move(size)); });
}

void ServerConnection::on_read(Result<size_t> size) {
    read_under_way_ = false;
    if (ended()) return;
    if (!size) return end();
    if (*size == 0) {
        input_closed_ = true;
        if (state_ == State::waiting) return handler_.on_input_closed();
        if (state_ != State::writing) end();
        return;
    }
    if (cut_short_) return read();
    unparsed_ = as_text(space_.span().first(*size));
    if (state_ == State::reading) parse();
}

void ServerConnection::parse() {
    const Parsed before = parser_.state();
    parser_.feed(unparsed_);
    head_only_ = parser_.request().method == "HEAD";
    if (parser_.state() == Parsed::refused) return refuse(parser_.refusal());
    const bool room = handler_.on_request_grows();
    if (ended()) return;
    if (!room) return refuse(plain(503, "The server has no capacity for this request at the moment; retry later."));
    if (parser_.state() != Parsed::complete) return await_more(before);
    state_ = State::waiting;
    deadline_ = Instant::never();
    Request request = parser_.take();
    last_ = last_ || !request.keep_alive;
    // The handler counts what is held, and a larger space has done its work.
    if (unparsed_.empty() && space_.size() > small_space_bytes) space_ = MutableBuffer();
    handler_.on_request(std::move(request));
    read();  // shows when the client goes away
}

void ServerConnection::await_more(Parsed before) {
    if (input_closed_) return end();
    const Instant now = env_.clock.now();
    if (parser_.state() == Parsed::head && before == Parsed::idle) {
        set_deadline(now + limits_.head_time, WhenLate::refuse);
    }
    if (parser_.state() == Parsed::body) {
        if (before != Parsed::body) body_begun_ = now;
        if (before != Parsed::body && parser_.request().expects_continue) {
            send(Buffer::copy_of("HTTP/1.1 100 Continue\r\n\r\n"));
        }
        set_deadline(body_begun_ + time_for(parser_.body_bytes()), WhenLate::refuse);
    }
    read();
}

// Answers a request that is not whole. The rest of it is read and dropped.
void ServerConnection::refuse(Response response) {
    state_ = State::waiting;
    last_ = cut_short_ = true;
    unparsed_ = {};
    parser_.drop_body();
    respond(std::move(response), {});
    set_deadline(env_.clock.now() + limits_.linger_time, WhenLate::end);
    read();
}

// --- writing

void ServerConnection::respond(Response response, ClusterTime now) {
    if (ended()) return;
    QUERN_ASSERT(state_ == State::waiting);
    state_ = State::writing;
    send(render(std::move(response), !last_, now, head_only_));
    set_deadline(env_.clock.now() + time_for(out_bytes_), WhenLate::end);
}

void ServerConnection::send(BufferChain bytes) {
    out_bytes_ += bytes.size();
    if (write_under_way_) return queued_.append(std::move(bytes));
    write_under_way_ = true;
    connection_->write(std::move(bytes), [this](Result<void> written) { on_written(std::move(written)); });
}

void ServerConnection::on_written(Result<void> written) {
    write_under_way_ = false;
    out_bytes_ = 0;
    if (ended()) return;
    if (!written) return end();
    if (!queued_.empty()) return send(std::exchange(queued_, {}));
    if (state_ != State::writing) return;
    if (cut_short_ && !input_closed_) {
        state_ = State::lingering;
        return;
    }
    if (last_ || (input_closed_ && unparsed_.empty())) return end();
    state_ = State::reading;
    set_deadline(env_.clock.now() + limits_.idle_time, WhenLate::end);
    handler_.on_answered();
    if (!ended()) unparsed_.empty() ? read() : parse();
}

// --- the end

void ServerConnection::finish() {
    last_ = true;
    if (state_ == State::reading && parser_.state() == Parsed::idle) end();
}

void ServerConnection::end() {
    if (ended()) return;
    state_ = State::ended;
    timer_.cancel();
    connection_->close();
    handler_.on_ended();
}

}  // namespace quern::http
