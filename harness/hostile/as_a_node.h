// What nodes say to each other, for clients that speak the protocols by hand.
#pragma once

#include <vector>

#include "harness/hostile/raw_connection.h"

namespace quern::hostile {

// Returns what a node logs in with at a peer port. `secret` is the cluster's key for peers.
Credentials node_credentials(NodeId node, const NodeUuid& disk, const std::vector<uint8_t>& secret);

BufferChain ping_frame(uint64_t id, Instant sent);
// True if the frame answers that ping.
bool is_pong(const wire::Frame& frame, uint64_t id, Instant sent);

}  // namespace quern::hostile
