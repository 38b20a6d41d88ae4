#include "system/os/tls/tls_stream.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

namespace quern::os {

namespace {

constexpr size_t record_bytes_max = 16 * 1024;
// The most bytes that are encrypted before any of them is sent: a few records for each call of the kernel.
constexpr size_t sealed_bytes_max = 8 * record_bytes_max;
// A stream counts as busy after so many reads and writes: more than a login takes, so strangers seldom do.
constexpr int passes_telling = 8;
// The most writes to a peer that is still a stranger: our greeting, and whether it may come in (link/acceptor.h). At
// the port for SQS these are "100 Continue" and the refusal.
constexpr int writes_to_strangers_max = 2;

}  // namespace

TlsStream::TlsStream(TcpContext& context, asio::ip::tcp::socket socket, std::shared_ptr<const TlsContext> tls,
                     const Endpoint* dialled, const TlsOffer& offer)
    : TcpStream(context, std::move(socket)),
      session_(std::move(tls), socket_.native_handle(), dialled, offer),
      accepted_(dialled == nullptr),
      audience_(offer.audience) {}

template <typename Step>
void TlsStream::post(Step step) {
    context_.loop.post([self = shared_from_this(), this, step] {
        if (state_ == State::open) step();
    });
}

// --- the handshake

void TlsStream::start(const std::string& address) {
    address_ = address;
    if (!accepted_) return shake_hands();
    asio::error_code error;
    const uint16_t port = socket_.local_endpoint(error).port();  // 0 if the peer has gone already
    if (port != 0 && port == context_.nodes_port) line_ = HandshakeTurns::Line::nodes;
    wait_for_input();
}

void TlsStream::shake_hands() {
    if (state_ != State::open) return;
    begun_ = true;
    const TlsSession::Step step = session_.handshake();
    flush_aside();
    if (step == TlsSession::Step::starved) return wait_for_input();
    if (step != TlsSession::Step::done) return handshake_failed();
    const bool tls_ended_at_proxy = channel_.tls_ended_at_proxy;
    channel_ = session_.channel();
    channel_.tls_ended_at_proxy = tls_ended_at_proxy;
    if (session_.certified()) {
        // Others may be trusted by now than when it began.
        if (!session_.began_with(context_.tls.get()) && !session_.judge_peer(*context_.tls)) return session_failed();
        context_.certified.add(std::static_pointer_cast<TlsStream>(shared_from_this()));
    }
    if (!accepted_) remember_peer();  // by its certificate
    go_on();
}

// Remembers the peer's address, since it may connect to us again.
void TlsStream::remember_peer() {
    known_ = true;
    context_.turns.know(address_);
}

// A proxy that cannot connect tells its operator little more than "502". The native ports log their own refusals.
void TlsStream::handshake_failed() {
    const Error& reason = session_.failure();
    const bool is_mistake = reason.code == ErrorCode::tls_mismatch || reason.code == ErrorCode::certificate_refused;
    if (audience_ == Audience::http_clients && is_mistake) {
        context_.http_refusals.write(context_.clock.now(), LogLevel::info, {"tls", "handshake_failed"},
                                     "the TLS handshake with " + address_ + " failed: " + reason.detail);
    }
    session_failed();
}

void TlsStream::session_failed() {
    broken_ = EPROTO;
    into_ = {};
    post([this] { on_input_ended(EPROTO); });
    if (std::exchange(write_waits_, false)) all_sent();
}

bool TlsStream::stays_trusted(const TlsContext& tls) {
    if (state_ != State::open || session_.judge_peer(tls)) return true;
    session_failed();
    return false;
}

Failure TlsStream::failed(const char* what) {
    const Error& reason = session_.failure();
    return reason.code == ErrorCode::ok ? TcpStream::failed(what) : fail(Error(reason));
}

void TlsStream::go_on() {
    if (write_waits_) send_more();
    read_more();
}

// Waits until the socket has input. It may also have broken, which reading from it reports.
void TlsStream::wait_for_input() {
    session_.rest(busy_);
    if (std::exchange(awaiting_input_, true)) return;
    socket_.async_wait(asio::ip::tcp::socket::wait_read, [self = shared_from_this(), this](const asio::error_code&) {
        awaiting_input_ = false;
        if (state_ != State::open) return;
        if (session_.secured()) return context_.loop.handle([this] { go_on(); });
        if (!accepted_) return shake_hands();
        wait_for_turn();
    });
}

// Waits for a turn to continue the handshake. The step holds only a weak pointer, so a stream that ends meanwhile is
// freed at once.
void TlsStream::wait_for_turn() {
    auto step = [stream = weak_from_this(), this] {
        if (const auto self = stream.lock()) shake_hands();
    };
    if (begun_) return context_.turns.go_on(line_, address_, std::move(step));
    context_.turns.wait(line_, address_, std::move(step));
}

// --- reading

void TlsStream::receive(std::span<uint8_t> into) {
    into_ = into;
    if (session_.secured()) read_more();
}

void TlsStream::read_more() {
    if (into_.empty()) return;
    size_t size = 0;
    const TlsSession::Step step = session_.read(into_, size);
    flush_aside();
    if (step == TlsSession::Step::starved) return wait_for_input();
    if (step == TlsSession::Step::failed) return session_failed();
    into_ = {};
    passed();
    if (step == TlsSession::Step::ended) return post([this] { on_input_ended(0); });
    post([this, size] { finish_read(size); });
}

// --- writing

void TlsStream::send_more() {
    write_waits_ = broken_ == 0 && !session_.secured();
    if (write_waits_) return;
    std::array<uint8_t, record_bytes_max> space;
    while (broken_ == 0) {
        const int error = session_.flush();
        if (error == EAGAIN) return wait_for_room();
        if (error != 0) broken_ = error;
        if (error != 0 || out_part_ == out_.parts().size()) break;
        for (size_t sealed = 0; sealed < sealed_bytes_max && out_part_ < out_.parts().size();) {
            const std::span<const uint8_t> record = next_record(space);
            if (!session_.write(record)) broken_ = EPROTO;
            sealed += record_bytes_max;
        }
    }
    passed();
    session_.rest(busy_);
    if (!known_ && ++writes_ > writes_to_strangers_max) remember_peer();
    all_sent();
}

// Returns the bytes of the next record. Small parts are copied together into `space`, so that they do not become a
// record each.
std::span<const uint8_t> TlsStream::next_record(std::span<uint8_t> space) {
    const std::vector<Buffer>& parts = out_.parts();
    const uint8_t* first = parts[out_part_].data() + out_offset_bytes_;
    if (parts[out_part_].size() - out_offset_bytes_ >= space.size()) {
        advance(space.size());
        return {first, space.size()};
    }
    size_t filled = 0;
    while (out_part_ < parts.size() && filled < space.size()) {
        const Buffer& part = parts[out_part_];
        const size_t taken = std::min(part.size() - out_offset_bytes_, space.size() - filled);
        std::memcpy(space.data() + filled, part.data() + out_offset_bytes_, taken);
        filled += taken;
        advance(taken);
    }
    return {space.data(), filled};
}

void TlsStream::flush_aside() {
    if (session_.flush() != EAGAIN) return;  // the next read or write reports another error
    if (std::exchange(awaiting_room_, true)) return;
    socket_.async_wait(asio::ip::tcp::socket::wait_write, [self = shared_from_this(), this](const asio::error_code&) {
        awaiting_room_ = false;
        if (state_ == State::open) flush_aside();
    });
}

void TlsStream::end_output() {
    if (!std::exchange(end_told_, true)) session_.end();
    if (session_.flush() != EAGAIN) return TcpStream::end_output();
    socket_.async_wait(asio::ip::tcp::socket::wait_write, [self = shared_from_this(), this](const asio::error_code&) {
        if (state_ == State::lingering) end_output();
    });
}

// --- buffers

void TlsStream::passed() {
    if (passed_ < passes_telling) ++passed_;
    if (busy_ || passed_ < passes_telling) return;
    busy_ = context_.busy.add(std::static_pointer_cast<TlsStream>(shared_from_this()));
}

bool TlsStream::stays_busy() {
    busy_ = std::exchange(passed_, 0) > 0;
    if (!busy_) session_.rest(busy_);
    return busy_;
}

}  // namespace quern::os
