#include "harness/hostile/as_a_node.h"

#include "system/link/node_name.h"
#include "system/wire/peer_messages.h"

namespace quern::hostile {

Credentials node_credentials(NodeId node, const NodeUuid& disk, const std::vector<uint8_t>& secret) {
    return {link::to_string({node, disk}), std::string(secret.begin(), secret.end()), wire::Port::peer};
}

BufferChain ping_frame(uint64_t id, Instant sent) {
    return wire::encode_frame(wire::FrameKind::ping, id, wire::encode(wire::Ping{sent}).head);
}

bool is_pong(const wire::Frame& frame, uint64_t id, Instant sent) {
    const Result<wire::Pong> pong = wire::decode_pong(frame);
    return frame.request_id == id && pong && pong->sent == sent;
}

}  // namespace quern::hostile
