// Chooses who should lead a group next, as its present leader sees it. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "system/base/ids.h"

namespace quern::replica {

// A voter that is connected to the leader, as a candidate for the next leader.
struct Successor {
    NodeId node;
    LogIndex match;           // its log equals the leader's up to here
    bool caught_up = false;   // it has all committed entries, so the group need not wait for it
    bool recovering = false;  // something is missing from its log or snapshot
    bool answers = false;     // it answered a ping lately
    bool disk_full = false;
    bool lacks_time = false;  // it has no cluster time, so it would refuse every command
    size_t voters_in_reach = 0;
    bool has_fast_majority = false;  // see Reachability
};

// Returns the one that reaches most of the group's voters, preferring any with a fast majority; 0 if none ranks above
// the leader itself. The rank only grows with each move, so leadership does not go in circles.
NodeId best_connected(const std::vector<Successor>& successors, size_t own_reach, bool own_fast_majority);
// Returns a successor for a leader that has to go: the one with the longest log, if possible one that can lead at once
// and has room on its disk, and among these one that has a cluster time. 0: there is no voter at all.
NodeId most_complete(const std::vector<Successor>& successors);
// Returns a successor for a leader whose disk is full: the one with the longest log among those that have room and a
// cluster time, can lead at once, and reach a majority of the group's `voters`. 0: nobody.
NodeId with_room(const std::vector<Successor>& successors, size_t voters);
// Returns a successor for a leader that has no cluster time. The first choice is that of with_room(). If there is none,
// or if somebody was `tried` before, it is the next in turn who can lead at once, even with a full disk. 0: nobody.
NodeId with_time(const std::vector<Successor>& successors, size_t voters, NodeId tried);

}  // namespace quern::replica
