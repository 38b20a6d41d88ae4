#include "system/link/pipe.h"

namespace quern::link {

PipeEnd::PipeEnd(Loop& loop, Endpoint peer, bool secure) : loop_(loop), peer_(std::move(peer)) {
    channel_.tls_ended_at_proxy = secure;
}

void PipeEnd::join(PipeEnd& other) {
    other_ = &other;
    other.other_ = this;
}

void PipeEnd::read(std::span<uint8_t> /*into*/, Callback<void(Result<size_t>)> /*done*/) {
    QUERN_ASSERT_MSG(false, "a pipe is read with take()");
}

void PipeEnd::take(Callback<void(Result<BufferChain>)> done) {
    QUERN_ASSERT(!take_done_);
    take_done_ = std::move(done);
    if (other_ == nullptr || !other_->written_.empty()) wake_reader();
}

void PipeEnd::write(BufferChain data, Callback<void(Result<void>)> done) {
    QUERN_ASSERT(!write_done_);
    written_ = std::move(data);
    write_done_ = std::move(done);
    if (other_ == nullptr || written_.empty()) return wake_writer();
    other_->wake_reader();
}

void PipeEnd::close() {
    closed_ = true;
    disconnect();
    wake_reader();
    wake_writer();
}

void PipeEnd::disconnect() {
    if (other_ == nullptr) return;
    other_->other_ = nullptr;
    other_->wake_reader();
    std::exchange(other_, nullptr)->wake_writer();
}

void PipeEnd::wake_reader() {
    if (take_done_ && !std::exchange(reader_woken_, true)) loop_.post(guard_.wrap([this] { end_take(); }));
}

void PipeEnd::wake_writer() {
    if (write_done_ && !std::exchange(writer_woken_, true)) loop_.post(guard_.wrap([this] { end_write(); }));
}

void PipeEnd::end_take() {
    reader_woken_ = false;
    auto done = std::exchange(take_done_, nullptr);
    if (closed_) return done(fail(ErrorCode::connection_closed));
    if (other_ == nullptr) return done(BufferChain());
    other_->wake_writer();
    done(std::exchange(other_->written_, {}));
}

void PipeEnd::end_write() {
    writer_woken_ = false;
    const bool taken = std::exchange(written_, {}).empty();
    auto done = std::exchange(write_done_, nullptr);
    done(taken ? Result<void>() : fail(closed_ ? ErrorCode::connection_closed : ErrorCode::connection_reset));
}

std::pair<std::unique_ptr<Connection>, std::unique_ptr<Connection>> make_pipe(Loop& loop, const Endpoint& peer,
                                                                              bool secure) {
    auto first = std::make_unique<PipeEnd>(loop, peer, secure);
    auto second = std::make_unique<PipeEnd>(loop, peer, secure);
    first->join(*second);
    return {std::move(first), std::move(second)};
}

}  // namespace quern::link
