// Lets a copy for a newcomer rest after each chunk, for a multiple of what the chunk took. So it yields by itself when
// disks or links are busy. It does not rest if the group could not spare another voter, or if the copy falls behind.
#pragma once

#include "system/replica/group/group_replica.h"

namespace quern::replica {

class CopyPace {
public:
    // The first chunk begins now.
    CopyPace(Env& env, const GroupReplica& group, NodeId peer)
        : env_(env), group_(group), peer_(peer), began_(env.clock.now()), rest_(env.timers) {}

    // Notes that a chunk of the snapshot at `index` is done. Runs `next` after the rest, or at once if there is none.
    void chunk_done(LogIndex index, bool is_repetition, Callback<void()> next);

private:
    bool is_planned_move() const;

    Env& env_;
    const GroupReplica& group_;
    NodeId peer_;
    Instant began_;  // the present chunk
    OwnedTimer rest_;
};

}  // namespace quern::replica
