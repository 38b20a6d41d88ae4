// Decides when a leader may hand over to a better one. That node must have been the better one for a while, since the
// others notice one after the other that a node is gone. After each move the wait doubles, because links may come and
// go for hours. So a short fault moves leadership a few times, and a lasting one less and less often. Pure.
#pragma once

#include <map>

#include "system/base/ids.h"
#include "system/base/tuning.h"

namespace quern::replica {

class LeaderMoves {
public:
    // A ping leaves every `ping_interval`. A peer counts as gone when it has not answered for `ping_patience`.
    LeaderMoves(Duration ping_interval, Duration ping_patience, const Tuning& tuning)
        : ping_interval_(ping_interval), ping_patience_(ping_patience), tuning_(tuning) {}

    // Notes that `better` is the better leader of the group now. Returns true if it has been for long enough.
    bool track_better_leader(GroupId group, NodeId better, Instant now);
    // Notes that leadership of the group is being handed over to a better leader.
    void record(GroupId group, Instant now);
    // True if the group's leadership has moved so recently that it should stay where it is.
    bool moved_lately(GroupId group, Instant now) const;
    // Returns how long a node has to be the better leader before leadership moves to it. Moves that are long past
    // do not count.
    Duration backoff(GroupId group, Instant now) const;

private:
    struct Better {
        NodeId node;
        Instant first;  // when it became the better one
        Instant last;
    };
    struct Moved {
        size_t times = 0;
        Instant last;
    };

    Duration wait_after(size_t moves) const;
    size_t moves_remembered(GroupId group, Instant now) const;

    Duration ping_interval_;
    Duration ping_patience_;
    const Tuning& tuning_;
    std::map<GroupId, Better> better_;
    std::map<GroupId, Moved> moved_;
};

}  // namespace quern::replica
