// A connection between two FrameConnections of one process. It passes buffers instead of copying bytes, and holds none of
// its own: a write is done when the other end has taken it. Otherwise it follows the rules of system/io/network.h.
#pragma once

#include <memory>
#include <utility>

#include "system/io/env.h"

namespace quern::link {

class PipeEnd final : public Connection {
public:
    PipeEnd(Loop& loop, Endpoint peer, bool secure);
    ~PipeEnd() override { disconnect(); }

    void join(PipeEnd& other);
    // Takes the place of read(). `done` gets all of the other end's next write; nothing once that end has closed.
    void take(Callback<void(Result<BufferChain>)> done);
    void write(BufferChain data, Callback<void(Result<void>)> done) override;
    void close() override;
    const Endpoint& peer() const override { return peer_; }
    const Channel& channel() const override { return channel_; }

private:
    void read(std::span<uint8_t> into, Callback<void(Result<size_t>)> done) override;
    void disconnect();
    void wake_reader();
    void wake_writer();
    void end_take();
    void end_write();

    Loop& loop_;
    const Endpoint peer_;
    Channel channel_;
    PipeEnd* other_ = nullptr;  // null once either end is closed
    bool closed_ = false;
    Callback<void(Result<BufferChain>)> take_done_;
    bool reader_woken_ = false;
    BufferChain written_;  // and not taken yet
    Callback<void(Result<void>)> write_done_;
    bool writer_woken_ = false;
    LifeGuard guard_;
};

// Returns both ends. Each names `peer` as its peer; `secure` says that it used TLS, and shows as
// Channel::tls_ended_at_proxy. The loop must outlive them.
std::pair<std::unique_ptr<Connection>, std::unique_ptr<Connection>> make_pipe(Loop& loop, const Endpoint& peer,
                                                                              bool secure);

}  // namespace quern::link
