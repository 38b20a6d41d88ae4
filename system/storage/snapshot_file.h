// Snapshot files: a header, chunks, a trailer. Layout: docs/formats/snapshot.md.
#pragma once

#include <map>

#include "system/io/env.h"
#include "system/storage/snapshot_stream.h"
#include "system/storage/types.h"

namespace quern::storage {

constexpr size_t snapshot_chunk_bytes_max = 4 * 1024 * 1024;
constexpr const char* snapshot_folder = "snapshots";
std::string snapshot_path(GroupId group, LogIndex index);

// The sizes of the snapshots that were written or read to their end. Writers and readers may outlive their maker.
using SnapshotSizes = std::shared_ptr<std::map<std::pair<GroupId, LogIndex>, uint64_t>>;

// All snapshot files of a node.
class SnapshotFiles {
public:
    SnapshotFiles(Env& env, const Uuid& node_uuid) : env_(env), node_uuid_(node_uuid) {}

    // Removes files that recovery shows to be useless: partial ones, and those of an index that is no group's current
    // snapshot.
    void clean(const std::map<GroupId, LogIndex>& current, Callback<void(Result<void>)> done);
    std::unique_ptr<SnapshotWriter> write(GroupId group, LogIndex index);
    // Opens a snapshot; corrupt if there is no such file, since the WAL says there should be.
    void read(GroupId group, LogIndex index, Callback<void(Result<std::unique_ptr<SnapshotReader>>)> done);
    // Removes the group's snapshots below `index`.
    void remove_below(GroupId group, LogIndex index);
    uint64_t file_bytes() const;
    uint64_t file_bytes(GroupId group) const;
    uint64_t file_bytes(GroupId group, LogIndex index) const;  // 0: unknown

private:
    Env& env_;
    Uuid node_uuid_;
    uint64_t writers_ = 0;
    SnapshotSizes sizes_ = std::make_shared<SnapshotSizes::element_type>();
    LifeGuard guard_;
};

}  // namespace quern::storage
