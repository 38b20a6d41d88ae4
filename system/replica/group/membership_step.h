// Decides what a group's leader does next to bring the group to its target. Pure.
//
// Replicas are swapped, never first removed: the new ones come as learners, and one joint change makes the target the
// voters. Nothing is remembered of how far that has come. The step follows from the log and the target alone, so a new
// leader or a new target just goes on from where things are.
#pragma once

#include <string>
#include <vector>

#include "system/raft/raft.h"

namespace quern::replica {

struct MembershipState {
    NodeId self;
    raft::Configuration configuration;  // the latest in the log
    bool committed = false;             // that configuration
    std::vector<raft::PeerStatus> peers;
    LogIndex caught_up_from;    // a peer that has this entry is close enough to vote
    bool lacks_bodies = false;  // the leader
};

struct MembershipStep {
    enum class Kind : uint8_t { wait, propose, settle };
    Kind kind = Kind::wait;
    raft::Configuration configuration{};  // to propose
    // With a proposal that takes the leader out: a voter that stays and could lead first. 0: there is none.
    NodeId successor{};
    std::string reason{};  // for the wait, if it may be long
};

MembershipStep next_membership_step(const MembershipState& state, const std::vector<NodeId>& target);

}  // namespace quern::replica
