// Lets a copy for a newcomer rest after each window of chunks, for a multiple of what they took. So it yields by itself
// when disks or links are busy. It does not rest if the group could not spare another voter, or if the copy falls
// behind.
#pragma once

#include "system/replica/group/group_replica.h"

namespace quern::replica {

class CopyPace {
public:
    // The first chunk begins now.
    CopyPace(Env& env, const GroupReplica& group, NodeId peer)
        : env_(env), group_(group), peer_(peer), began_(env.clock.now()), rest_(env.timers) {}

    struct Chunk {
        LogIndex index;  // of the snapshot
        bool is_repetition = false;
        bool others_in_flight = false;
    };
    // Notes that a chunk is done. Runs `next` after the rest, or at once if there is none. A rest begins only when no
    // other chunk is in flight; until then `next` is dropped.
    void chunk_done(const Chunk& chunk, Callback<void()> next);

private:
    bool is_planned_move() const;

    Env& env_;
    const GroupReplica& group_;
    NodeId peer_;
    Instant began_;  // the present chunks
    OwnedTimer rest_;
};

}  // namespace quern::replica
