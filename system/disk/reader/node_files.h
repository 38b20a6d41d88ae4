// Reads the files of a stopped node. Every call waits for its result.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "system/raft/types.h"
#include "system/storage/file_read.h"
#include "system/storage/superblock.h"

namespace quern::disk {

// Runs the event loop until the condition holds.
using RunUntil = std::function<void(Callback<bool()>)>;

struct Snapshot {
    raft::SnapshotMeta meta;
    std::vector<Buffer> chunks;  // of the state
};

class NodeFiles {
public:
    // `name` says where the directory is, for people. `disk` takes the place of the environment's own.
    NodeFiles(std::string name, const Env& env, Disk& disk, RunUntil run_until);

    const std::string& name() const { return name_; }
    Result<std::vector<std::string>> list(const char* folder);
    // Returns the numbers of the WAL's segments, ascending.
    Result<std::vector<uint64_t>> segments();
    // Blocks that the disk cannot read are filled in. What lies far beyond the size of any segment is left out.
    Result<storage::WholeFile> contents(const std::string& path);
    // Returns fewer bytes only at the end of the file.
    Result<Buffer> range(const std::string& path, uint64_t offset_bytes, size_t size_bytes);
    Result<storage::PickedSuperblock> superblock();
    Result<Snapshot> snapshot(const Uuid& node_uuid, GroupId group, LogIndex index);

    // Returns the first error that was no fault of the data, such as a missing permission.
    const std::optional<Error>& obstacle() const { return obstacle_; }

private:
    template <typename T, typename Begin>
    Result<T> await(Begin begin);
    Result<std::shared_ptr<File>> open(const std::string& path);

    std::string name_;
    Env env_;
    RunUntil run_until_;
    std::map<std::string, std::shared_ptr<File>> open_;  // a few that were used lately
    std::optional<Error> obstacle_;
};

}  // namespace quern::disk
