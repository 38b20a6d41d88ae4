// Writes snapshots of a replica's own state, one at a time, so that the log can be cut before them.
#pragma once

#include <memory>
#include <vector>

#include "system/base/open_work.h"
#include "system/replica/group/activities.h"
#include "system/replica/group/body_hold.h"
#include "system/replica/group/group_bodies.h"
#include "system/replica/group/local_snapshot.h"

namespace quern::replica {

class OwnSnapshots {
public:
    // `taken` runs when a snapshot is durable that is newer than all before.
    OwnSnapshots(GroupHost& host, GroupId group, GroupBodies& bodies, PeerRepair& repair, Activities& activities,
                 Callback<void(const raft::SnapshotMeta&)> taken)
        : host_(host),
          group_(group),
          bodies_(bodies),
          repair_(repair),
          activities_(activities),
          taken_(std::move(taken)),
          dropped_meanwhile_(host.env().tuning.body_index_chunk_slots),
          hold_(host.env(), [this](const BodyRef& body) { drop(body); }) {}

    // True if a snapshot may begin: none is under way or being cleared up, none has failed lately, and it fits.
    bool may_take() const;
    // Sets whether the disk has room for the bodies that a snapshot would copy out of the log.
    void set_fits(bool fits) { fits_ = fits; }
    bool writes() const { return task_ != nullptr; }
    void take(const raft::SnapshotMeta& meta, StateMachine& machine);
    // The index of the newest snapshot, whether written here or received from a peer.
    LogIndex index() const { return index_; }
    // Notes that the group's state now comes from a snapshot at this index.
    void restored(LogIndex index);
    // Bodies that the state no longer needs are dropped through this.
    BodyHold& hold() { return hold_; }

    void list_work(OpenWork& work) const {
        work.add("snapshots being written", task_ != nullptr);
        work.add("bodies dropped during a snapshot", dropped_meanwhile_.size());
        hold_.list_work(work);
    }

private:
    void ended(const Result<raft::SnapshotMeta>& result);
    void drop(const BodyRef& body);
    void drop_again();

    GroupHost& host_;
    GroupId group_;
    GroupBodies& bodies_;
    PeerRepair& repair_;
    Activities& activities_;
    Callback<void(const raft::SnapshotMeta&)> taken_;
    LogIndex index_;
    storage::BodyIndex dropped_meanwhile_;  // as a compact set, since a drain drops millions
    std::unique_ptr<LocalSnapshotTask> task_;
    Instant not_before_;
    Instant not_before_while_full_;
    bool fits_ = true;
    bool restored_meanwhile_ = false;
    BodyHold hold_;
    LifeGuard guard_;
};

}  // namespace quern::replica
