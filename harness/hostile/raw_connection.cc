#include "harness/hostile/raw_connection.h"

#include "system/base/limits.h"

namespace quern::hostile {

RawConnection::RawConnection(Env& env, const Endpoint& to, Credentials credentials, Login login)
    : env_(env), credentials_(std::move(credentials)), login_(login) {
    env_.network.connect(
        to, guard_.wrap([this](Result<std::unique_ptr<Connection>> result) { connected(std::move(result)); }));
}

RawConnection::~RawConnection() = default;

void RawConnection::connected(Result<std::unique_ptr<Connection>> result) {
    if (!result) return end();
    link::FrameConnection::Options options;
    options.body_bytes_max = limits::frame_bytes_max_peer;
    options.out_bytes_max = SIZE_MAX;
    connection_ = std::make_unique<link::FrameConnection>(env_, std::move(*result), options,
                                                          static_cast<link::FrameHandler&>(*this));
    connection_->start();
    if (!reading_) connection_->pause_reading();
    state_ = State::greeting;
    if (login_ == Login::silent) {
        if (!waiting_.empty()) connection_->send(std::exchange(waiting_, {}));
        return;
    }
    wire::Hello hello;
    hello.software = "hostile";
    hello.port = credentials_.port;
    connection_->send(wire::encode(hello));
}

void RawConnection::greet(const wire::Frame& frame) {
    const Result<wire::HelloReply> server = wire::decode_hello_reply(frame);
    if (!server) return end();
    state_ = State::proving;
    if (login_ == Login::halfway) return;
    wire::Authenticate message;
    message.name = credentials_.key_id;
    for (uint64_t& word : message.nonce.words) word = env_.entropy.next();
    const wire::Login login{credentials_.port, server->nonce, message.nonce, connection_->channel().binding,
                            message.name};
    message.proof = wire::asker_proof(as_bytes(credentials_.secret), login);
    connection_->send(wire::encode(message));
}

void RawConnection::prove(const wire::Frame& frame) {
    const Result<wire::AuthenticateReply> reply = wire::decode_authenticate_reply(frame);
    if (!reply || reply->error.code != ErrorCode::ok) return end();
    state_ = State::up;
    if (!waiting_.empty()) connection_->send(std::exchange(waiting_, {}));
}

void RawConnection::on_frame(link::FrameConnection&, wire::Frame frame) {
    if (heard_ && (up() || login_ != Login::whole)) return heard_(std::move(frame));
    if (state_ == State::greeting) return greet(frame);
    if (state_ == State::proving) return prove(frame);
    if (frame.kind == wire::FrameKind::goodbye) return end();
    const auto found = pending_.find(frame.request_id);
    if (found == pending_.end()) return;
    Answered done = std::move(found->second);
    pending_.erase(found);
    if (done) done(wire::decode_response(frame.body, frame.head_bytes));
}

void RawConnection::on_closed(link::FrameConnection&, const Error&) { end(); }

// Ends the connection. The callbacks run from the loop, since they may destroy this object.
void RawConnection::end() {
    if (state_ == State::gone) return;
    state_ = State::gone;
    waiting_.clear();
    env_.loop.post(guard_.wrap([this] {
        connection_.reset();
        for (auto& [id, done] : std::exchange(pending_, {})) {
            if (done) done(fail(ErrorCode::connection_reset, "the connection is gone"));
        }
    }));
}

uint64_t RawConnection::ask(const wire::Request& request, Answered done) {
    const uint64_t id = next_++;
    wire::Encoded encoded = wire::encode(request);
    pending_.emplace(id, std::move(done));
    send(wire::encode_frame(wire::FrameKind::request, id, std::move(encoded.head), std::move(encoded.attachments)));
    return id;
}

std::vector<uint64_t> RawConnection::unanswered() const {
    std::vector<uint64_t> requests;
    for (const auto& [id, done] : pending_) requests.push_back(id);
    return requests;
}

void RawConnection::cancel(uint64_t request) { send(wire::encode_frame(wire::FrameKind::cancel, request, {})); }

void RawConnection::send(BufferChain bytes) {
    if (state_ == State::gone) return;
    const bool at_once = state_ == State::up || (connection_ != nullptr && login_ != Login::whole);
    if (!at_once) return waiting_.append(std::move(bytes));
    connection_->send(std::move(bytes));
}

void RawConnection::read(bool on) {
    if (on == reading_) return;
    reading_ = on;
    if (connection_ == nullptr) return;
    on ? connection_->resume_reading() : connection_->pause_reading();
}

}  // namespace quern::hostile
