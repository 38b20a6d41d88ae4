// Decides whose snapshot goes next to a peer that needs several. Only a few go at a time, so that their chunks do not
// fill the link. They go in the order in which the groups first asked, so that a group that needs one again and again
// does not hold up the others.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::replica {

class SnapshotTurns {
public:
    // A group that is refused asks again. If it has not for `patience`, it loses its turn.
    SnapshotTurns(size_t at_once_max, Duration patience) : at_once_max_(at_once_max), patience_(patience) {}
    // Returns true if `group` may begin now, while `under_way` snapshots go to the peer.
    bool admit(NodeId peer, GroupId group, size_t under_way, Instant now);
    // True if the group was refused, and has not lost its turn since.
    bool waits(NodeId peer, GroupId group, Instant now) const;

private:
    struct Turn {
        GroupId group;
        Instant asked;
    };
    size_t at_once_max_;  // to one peer
    Duration patience_;
    std::map<NodeId, std::vector<Turn>> waiting_;  // for each peer, in the order in which the groups first asked
};

}  // namespace quern::replica
