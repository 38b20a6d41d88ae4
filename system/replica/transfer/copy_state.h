// How far the present attempt to send a peer a snapshot has come.
#pragma once

#include <cstdint>

namespace quern::replica {

struct CopyState {
    uint64_t chunks = 0;  // that the peer has taken
    uint64_t bodies = 0;  // in these chunks
    bool waits_for_turn = false;
};

}  // namespace quern::replica
