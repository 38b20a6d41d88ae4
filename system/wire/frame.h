// Frames: how bytes on a stream are cut into messages. Layout (little endian, docs/formats/frame.md):
//
//   offset  bytes  field
//        0      4  magic "QRN1"
//        4      2  kind (FrameKind)
//        6      2  flags, 0
//        8      4  body_bytes
//       12      4  head_bytes: the FlatBuffer at the start of the body; the rest are attachments
//       16      8  request_id: chosen by the asker, echoed in the answer; 0 for one-way frames
//       24      4  crc32c of the body
//       28      4  crc32c of bytes 0..27
//       32      .  body, then 0..7 zero bytes so that the next frame starts at a multiple of 8
//
// The header is checked before anything is allocated; the body before anything is decoded. Any damage
// ends the connection: bytes after it cannot be trusted.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "system/base/buffer.h"
#include "system/base/result.h"

namespace quern::wire {

constexpr size_t frame_header_bytes = 32;

enum class FrameKind : uint16_t {
    // The handshake, on both ports (handshake.h).
    hello = 1,
    hello_reply = 2,
    authenticate = 3,
    authenticate_reply = 4,
    goodbye = 5,  // the sender closes: head is an Error; in-flight requests have unknown outcome
    // Client port (client_messages.h).
    request = 16,
    response = 17,
    // Peer port (peer_messages.h).
    raft = 32,  // one or more raft messages; attachments are entry payloads
    ping = 33,
    pong = 34,
    forward = 35,  // a client request passed on by a balancer; attachments: the request's body
    forward_reply = 36,
    query = 37,  // a balancer asks the metadata group
    query_reply = 38,
    snapshot_offer = 39,
    snapshot_chunk = 40,
    snapshot_reply = 41,
    cancel = 42,  // one-way, names the asker's request: its answer is no longer wanted. No body.
    repair = 43,  // repair_messages.h
    repair_reply = 44,
    relay = 45,  // relay_messages.h; the answer is that of the node it was for
    relay_failed = 46,
    leading = 47,  // one-way, from a storage node to whoever is connected
};

struct Frame {
    FrameKind kind{};
    uint64_t request_id = 0;
    uint32_t head_bytes = 0;
    Buffer body;               // head followed by attachments; data() is aligned to 8
    size_t skipped_bytes = 0;  // of a body that was read past, since its receiver had no room: body is empty

    ByteSpan head() const { return body.span().first(head_bytes); }
    Buffer attachments() const { return body.slice(head_bytes); }
};

// Only a frame for FrameDecoder::take_whole() may go without.
enum class BodyChecksum : uint8_t { computed, omitted };

// Makes the frame as it goes out; attachments are not copied. `head` is padded by its encoder to a multiple of 8 so
// that attachments stay aligned.
BufferChain encode_frame(FrameKind kind, uint64_t request_id, Buffer head, BufferChain attachments = {},
                         BodyChecksum checksum = BodyChecksum::computed);
// As above for a body received as one piece and passed on unchanged.
BufferChain encode_frame_body(FrameKind kind, uint64_t request_id, uint32_t head_bytes, Buffer body);

// Incremental decoder: bytes in, frames out. Each frame has a buffer of its own, at most twice as
// long as the frame, so whoever keeps one keeps no bytes of others. Memory for a frame longer than
// a read chunk is taken after its header was checked against the limit, and can be refused before
// that (skip_frame()). Holds at most one frame of the largest size, or a chunk: small for a quiet
// stream, chunk_bytes for a busy one.
class FrameDecoder {
public:
    static constexpr size_t chunk_bytes = 64 * 1024;
    static constexpr size_t chunk_bytes_quiet = 4 * 1024;

    explicit FrameDecoder(size_t body_bytes_max) : body_bytes_max_(body_bytes_max) {}
    // Sets the limit, also for a frame that is under way.
    void set_body_bytes_max(size_t bytes) { body_bytes_max_ = bytes; }

    // Returns where the next read should put bytes: at least 1, at most what completes the frame under way or a read
    // chunk. Valid until consumed() or destruction.
    std::span<uint8_t> space();
    // Called when `size` bytes were read into space(). Appends complete frames to `frames`, also those before damage.
    // Errors (all final): protocol_error (magic, kind, header or body checksum; the detail tells an HTTP or TLS client
    // what this port is), frame_too_large.
    Result<void> consumed(size_t size, std::vector<Frame>& frames);
    // Takes the place of space() and consumed() for whole frames that encode_frame() has made in this process. Their
    // bodies are not checked, and are copied only if they have several parts.
    Result<void> take_whole(BufferChain encoded, std::vector<Frame>& frames) const;
    // Returns, after damage, an answer that a peer of another protocol understands, to be written before the connection
    // ends. An HTTP response if its first bytes were those of HTTP, plain text if they were those of TLS, else empty.
    Buffer farewell() const;
    // True if a frame has begun and not ended.
    bool mid_frame() const { return filled_ > 0 || skip_left_ > 0; }
    size_t held_bytes() const { return filled_; }
    size_t memory_bytes() const { return chunk_.size(); }
    // Returns how much memory the next space() takes for a frame under way; 0 if there is enough.
    size_t wanted_bytes() const;
    // Skips the body of the frame under way, which then comes out without it. Only while wanted_bytes() is not 0.
    void skip_frame();

private:
    // What scan() finds at the start of chunk_. It checks every header, and the complete frames.
    struct Scan {
        size_t complete_bytes = 0;
        size_t next_bytes = 0;  // of the incomplete frame behind them; 0: its header is incomplete
        Result<void> damage;
    };
    Scan scan() const;
    Result<size_t> check_header(const uint8_t* bytes, size_t available) const;
    void cut_frames(size_t complete_bytes, std::vector<Frame>& frames);
    size_t usual_bytes() const;
    void make_room(size_t wanted_bytes);
    void learn_pace(size_t size);
    size_t skip(size_t size, std::vector<Frame>& frames);

    size_t body_bytes_max_;
    MutableBuffer chunk_;  // starts with a frame's header, once filled_ > 0
    size_t filled_ = 0;
    size_t next_bytes_ = 0;                   // of the frame under way; 0: not known yet
    size_t chunk_bytes_ = chunk_bytes_quiet;  // of the next chunk
    unsigned small_reads_ = 0;                // in a row
    Frame skipped_;
    size_t skip_left_ = 0;
    bool framed_ = false;  // a frame came
    enum class Stranger : uint8_t { none, http, tls };
    Stranger stranger_ = Stranger::none;
};

}  // namespace quern::wire
