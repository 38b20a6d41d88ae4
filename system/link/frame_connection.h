// A Connection that speaks frames: it reads and decodes, queues and writes, with bounds both ways. Its owner, a
// session, peer link or client connection, is its handler. One read may bring thousands of frames. They are delivered
// in slices, one in each turn of the loop.
//
// Life: it is open when created, and ends once: by a damaged frame, the peer, an error, a full send queue, or close().
// Then `on_closed` is called from the loop, and nothing else. It is not called after destruction, nor after the owner's
// own close().
#pragma once

#include <deque>
#include <memory>
#include <optional>

#include "system/io/env.h"
#include "system/wire/frame.h"

namespace quern::link {

class FrameConnection;

class FrameHandler {
public:
    virtual ~FrameHandler() = default;
    // Takes a frame. It may call send() and close() on the connection, and may destroy it.
    virtual void on_frame(FrameConnection& connection, wire::Frame frame) = 0;
    // Reports that the connection has ended. The owner may destroy it in this call.
    virtual void on_closed(FrameConnection& connection, const Error& reason) = 0;
    // Asks whether memory may be taken for a frame that has begun, if it needs more than a connection holds anyway. If
    // it returns false, the frame is skipped, and comes without its body. It must neither close() nor destroy the
    // connection. Frames from a pipe (pipe.h) are in memory already, and are not announced.
    virtual bool on_frame_begins(FrameConnection&, size_t /*bytes*/) { return true; }
    // Reports that the connection holds less than before. It may do what on_frame() may.
    virtual void on_sent(FrameConnection&) {}
};

class FrameConnection {
public:
    // How long frames are delivered in one turn of the loop, up to Tuning::frames_per_turn of them.
    static constexpr Duration delivery_per_turn = Duration::milliseconds(2);

    struct Options {
        size_t body_bytes_max = 0;
        size_t out_bytes_max = 0;  // 0: Tuning::connection_out_bytes_max
    };
    FrameConnection(Env& env, std::unique_ptr<Connection> connection, const Options& options, FrameHandler& handler);
    ~FrameConnection();

    // Starts reading. Call once, when the handler is ready.
    void start();
    // Says whether frames for this connection need the checksum of their bodies. Those that stay in the process do not.
    wire::BodyChecksum body_checksum() const;
    // Queues a frame. Frames queued within one turn of the loop leave in one write. If out_bytes_max would be exceeded,
    // it returns false, and the connection ends with overloaded.
    bool send(BufferChain frame);
    // Queues a frame before all that is not being written yet, so that it does not wait behind the bytes of clients.
    bool send_first(BufferChain frame);
    // Stops delivering frames until resume_reading(), to slow down a peer that sends too much. Meanwhile the end of the
    // stream is not noticed either.
    void pause_reading();
    void resume_reading();
    // Sends an answer as send() does. The simulator may instead have the connection lost, and the answer with it. It
    // may be called wherever send() may.
    bool send_answer(BufferChain frame);
    // Writes what is queued, then closes. No callback follows. This object may be destroyed at once: the queue is still
    // written, for at most a second.
    void close();
    // Closes without writing the whole queue, for a peer that does not read. Only `last_frame` and what is being
    // written still leave (at most Tuning::write_bytes_target and one frame).
    void cut_short(BufferChain last_frame);
    void set_body_bytes_max(size_t bytes);
    // Bounds the bytes that may be queued to send, from now on.
    void set_out_bytes_max(size_t bytes);
    // Hands the connection to another owner, after the handshake. Frames that are decoded but not delivered go to the
    // new handler.
    void set_handler(FrameHandler& handler);
    size_t queued_bytes() const;
    // Returns how many bytes the network has ever taken, counted when a write ends. It shows whether the peer reads.
    uint64_t delivered_bytes() const;
    // Returns how much memory this connection holds: what is queued, and what has arrived but was not delivered.
    size_t held_bytes() const;
    // Returns when bytes last came.
    Instant heard() const;
    // Returns when the frame that is arriving began; never() if there is none.
    Instant frame_begun() const;
    bool open() const;
    const Endpoint& peer() const;
    // Returns the TLS channel of the connection. Call it only after a frame has come.
    const Channel& channel() const;
    // The version that the handshake chose, on a connection that an Acceptor has handed over; otherwise 0.
    uint16_t protocol_version() const { return protocol_version_; }
    void set_protocol_version(uint16_t version) { protocol_version_ = version; }

private:
    class Impl;
    std::shared_ptr<Impl> impl_;
    uint16_t protocol_version_ = 0;
};

}  // namespace quern::link
