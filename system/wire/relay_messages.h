// A balancer that cannot reach a leader's node asks another node to pass on a forward or a query (scenarios.md S121). A
// leader does the same with a snapshot for a follower that it cannot reach. The answer comes back unchanged, or a
// RelayFailed says that the message could not be passed on.
#pragma once

#include "system/wire/peer_messages.h"

namespace quern::wire {

struct Relay {
    NodeId to;
    FrameKind kind = FrameKind::forward;  // or another that may be relayed
    int64_t deadline_ms = 0;              // left at sending
    uint32_t head_bytes = 0;              // of the body
    Buffer body{};                        // head and attachments of the frame to pass on
    UserId user{};                        // whose request it is; 0: a node's own
    ForwardHeader::Answer answer = ForwardHeader::Answer::short_one;
};
struct RelayFailed {
    bool sent = false;     // it may have arrived
    bool no_room = false;  // the user has too many requests that are passed on
};
bool may_be_relayed(FrameKind kind);
// Wraps `message`, which shall be passed on. It takes the place of the body of `relay`.
Encoded encode_relay(const Relay& relay, Encoded message);
Encoded encode(const RelayFailed& message);
Result<Relay> decode_relay(const Frame& frame);
Result<RelayFailed> decode_relay_failed(const Frame& frame);

}  // namespace quern::wire
