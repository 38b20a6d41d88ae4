// Exchanges snapshots between this node and its peers. It sends them to replicas that the log cannot catch up, and
// receives them for this node's own replicas.
//
// A snapshot that is broken off does not start again from nothing. Its bodies stay, and the next attempt sends only
// those that are missing. Otherwise a large group under load would never arrive.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>

#include "system/base/open_work.h"
#include "system/base/tuning.h"
#include "system/replica/peers/peer_links.h"
#include "system/replica/transfer/snapshot_receiver.h"
#include "system/replica/transfer/snapshot_sender.h"
#include "system/replica/transfer/snapshot_turns.h"

namespace quern::replica {

class SnapshotExchange {
public:
    using Answer = Callback<void(wire::SnapshotReply)>;
    // A group that was refused and has not asked again for `patience` loses its turn to send.
    SnapshotExchange(Env& env, PeerLinks& links, NodeId self, Duration patience)
        : env_(env),
          links_(links),
          self_(self),
          turns_(env.tuning.snapshots_sent_at_once, patience),
          newcomer_turns_(env.tuning.groups_received_at_once, patience) {}

    // Sends the group's present state to `peer`. GroupReplica::snapshot_sent() reports the end, from the loop.
    // Newcomers get only as many groups at a time from this node as one of them may receive.
    void send(GroupReplica& group, NodeId peer);
    CopyState copy_state(GroupId group, NodeId peer) const;

    // Takes a peer's offer of a snapshot. It replaces an earlier one of this group that waits for its next chunk.
    // `group` is null if the group is not here.
    void offer(storage::NodeStorage& storage, GroupReplica* group, const wire::SnapshotOffer& offer, Answer answer);
    void chunk(GroupReplica* group, wire::SnapshotChunk chunk, Answer answer);
    // Ends the snapshots that their groups no longer want, and drops bodies that no further attempt will need.
    void forget_overtaken();
    // Ends all snapshots of a group that is about to be erased. Returns false while the disk still works on one.
    bool forget(GroupId group);

    void list_work(OpenWork& work) const {
        work.add("snapshots being sent", senders_.size());
        work.add("snapshots being received", receivers_.size() + leftovers_.size());
    }

private:
    // The bodies that unfinished snapshots of a group have stored.
    struct Leftover {
        GroupReplica* group = nullptr;
        LogIndex index;  // of the latest of these snapshots
        std::vector<BodyRef> bodies;
    };
    bool has_its_turn(const GroupReplica& group, NodeId peer);
    void keep_bodies(SnapshotReceiver& receiver);
    void sent(GroupReplica& group, NodeId peer, LogIndex index, bool ok);

    Env& env_;
    PeerLinks& links_;
    NodeId self_;
    SnapshotTurns turns_;
    SnapshotTurns newcomer_turns_;                       // one line for all newcomers, under the node 0
    std::set<std::pair<GroupId, NodeId>> to_newcomers_;  // among the senders
    std::map<std::pair<GroupId, NodeId>, std::unique_ptr<SnapshotSender>> senders_;
    std::map<GroupId, std::unique_ptr<SnapshotReceiver>> receivers_;
    std::map<GroupId, Leftover> leftovers_;
    std::map<GroupId, Instant> paused_until_;  // offers are refused so long, unless the disk has space again
    LifeGuard guard_;
};

}  // namespace quern::replica
