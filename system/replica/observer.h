// Reports to the test harness what a storage node does. There is none in production. Each call comes before the effect
// can be seen outside the node, and must not change the node.
#pragma once

#include "system/queue/command.h"
#include "system/raft/raft.h"

namespace quern::replica {

// What a replica may be doing at a moment; several at once.
enum class Activity : uint8_t {
    electing,             // it stands for election, or asks whether it may
    transferring,         // it leads and hands leadership to another one
    writing_snapshot,     // it writes a snapshot of its own state to its disk
    sending_snapshot,     // it sends a snapshot to a peer
    installing_snapshot,  // it writes a part of a snapshot that a peer sends
    truncating,           // it has cut off an end of its log, and this is not durable yet
    repairing,            // it gets lost parts of its log or snapshot from peers
    polls_parked,         // receives wait for messages
    catching_up,          // it is a newcomer, and does not vote yet
    joint,                // its group goes from the old voters to the new ones
    erasing,              // its data is being removed
    queue_closed,         // it closes a queue or adopts a closed copy; this ends at once, unlike the move
};

class ReplicaObserver {
public:
    virtual ~ReplicaObserver() = default;
    // Reports that the message is handed to the link to `message.to`. The link may still drop it.
    virtual void message_leaves(NodeId self, const raft::Message& message) = 0;
    // Reports that the replica takes a peer's message.
    virtual void message_arrives(NodeId /*self*/, const raft::Message& /*message*/) {}
    // Reports that a data group's state machine has applied one command of the entry `index`, whose time is `time`. The
    // commands of an entry are reported in order, before its applied().
    virtual void command_applied(NodeId self, GroupId group, LogIndex index, ClusterTime time,
                                 const queue::Command& command, const queue::Reply& reply) = 0;
    // Reports that the entry `index` raises a data group's feature level, before its commands are reported.
    virtual void level_raised(GroupId /*group*/, LogIndex /*index*/, uint32_t /*level*/) {}
    // Reports that the state machine has applied the entry. `rolling_hash` is the machine's hash afterwards.
    virtual void applied(NodeId self, GroupId group, const raft::Entry& entry, uint64_t rolling_hash) = 0;
    // Reports that the replica starts, with what was found on its disk.
    virtual void recovered(NodeId /*self*/, GroupId /*group*/, const raft::Restored& /*restored*/) {}
    // Reports that the replica is about to be erased. Its term is to stay.
    virtual void erases(NodeId /*self*/, GroupId /*group*/, Term /*term*/) {}
    // Reports that the replica's Raft core may have changed. At least one call follows each input that changes its log,
    // term or commit index, before the next input.
    virtual void stepped(NodeId /*self*/, GroupId /*group*/, const raft::Raft& /*core*/) {}
    // Reports that the entries up to `index` are committed, since a peer had a snapshot of them.
    virtual void known_committed(NodeId /*self*/, GroupId /*group*/, LogIndex /*index*/, Term /*term*/) {}
    // Reports that a snapshot replaced the state machine's state.
    virtual void restored(NodeId self, GroupId group, LogIndex index, uint64_t rolling_hash) = 0;
    // Reports that a snapshot goes to a peer without this body, since it is damaged here and no peer gave a good copy.
    virtual void body_left_out(NodeId /*self*/, GroupId /*group*/, const BodyRef& /*body*/) {}
    // Reports that a linearizable read of the group's state begins. Returns a number for its read_ends().
    virtual uint64_t read_begins(GroupId group) = 0;
    // Reports that a leader is about to read its state after `index`. `read` is what read_begins() returned.
    virtual void read_ends(NodeId self, GroupId group, uint64_t read, LogIndex index) = 0;
    // Reports that a client's mutating request is about to be answered as applied at `index`.
    virtual void answers_applied(NodeId self, GroupId group, LogIndex index) = 0;
    // Reports that a link to a peer is up, and which process answers there.
    virtual void peer_met(NodeId /*self*/, NodeId /*peer*/, uint64_t /*process*/) {}
    // Reports that the node has given its link to the peer up, and so will not notice if that dies.
    virtual void peer_forgotten(NodeId /*self*/, NodeId /*peer*/) {}
    // Reports that the node takes the peer's process for dead.
    virtual void peer_died(NodeId /*self*/, NodeId /*peer*/) {}
    // Reports that an activity begins or ends. When a process dies, its activities end without a call.
    virtual void activity(NodeId /*self*/, GroupId /*group*/, Activity /*activity*/, bool /*on*/) {}
};

}  // namespace quern::replica
