// Snapshots on the node's own disk: writes one while the group goes on, and reads it back at start.
// The file's first chunk is a header (raft::SnapshotMeta); the rest is the machine's state.
#pragma once

#include <memory>
#include <vector>

#include "system/io/env.h"
#include "system/raft/raft.h"
#include "system/replica/group/state_machine.h"
#include "system/storage/node_storage.h"

namespace quern::replica {

Buffer encode_snapshot_header(const raft::SnapshotMeta& meta);
Result<raft::SnapshotMeta> decode_snapshot_header(const Buffer& chunk);

struct LoadedSnapshot {
    raft::SnapshotMeta meta;
    std::vector<Buffer> chunks;  // of the state
};
void read_local_snapshot(storage::NodeStorage& storage, GroupId group, Callback<void(Result<LoadedSnapshot>)> done);

// Writes a snapshot of a frozen state: chunks written → live bodies copied out of the log → bodies synced → file
// finished → recorded in the WAL → done. If this object is destroyed at any step, the old snapshot stays in force.
class LocalSnapshotTask {
public:
    // Gets bodies that are damaged here from peers, and stores them here again. Some may remain damaged.
    using Repair = Callback<void(std::vector<BodyRef>, Callback<void()>)>;
    // The owner adds to `dropped` the bodies that the state no longer needs since it was frozen. The list outlives
    // this object.
    LocalSnapshotTask(storage::NodeStorage& storage, Env& env, GroupId group, raft::SnapshotMeta meta,
                      std::unique_ptr<SnapshotSource> source, storage::BodyIndex& dropped, Repair repair,
                      Callback<void(Result<raft::SnapshotMeta>)> done);
    void start();

private:
    void append_next();
    void carry_next();
    void carry(bool repaired);
    bool leave_out_dropped();
    void on_carry_failed(bool repaired, Error why);
    void find_damaged(size_t from);
    void sync_bodies();
    void finish_file();
    void record();
    void end(Result<raft::SnapshotMeta> result);

    storage::NodeStorage& storage_;
    Env& env_;
    GroupId group_;
    raft::SnapshotMeta meta_;
    std::unique_ptr<SnapshotSource> source_;
    storage::BodyIndex& dropped_;
    Repair repair_;
    std::vector<BodyRef> live_;  // the bodies that are being copied now
    std::vector<BodyRef> damaged_;
    std::unique_ptr<storage::SnapshotWriter> writer_;
    Callback<void(Result<raft::SnapshotMeta>)> done_;
    LifeGuard guard_;
};

}  // namespace quern::replica
