// Finds out what one data directory holds. Where a starting node would give up, this goes on with what is left.
#pragma once

#include "system/disk/reader/node_files.h"
#include "system/disk/salvage/report.h"
#include "system/storage/group_log.h"

namespace quern::disk {

// What one directory holds of one group.
struct Replica {
    NodeFiles* files = nullptr;
    Uuid node_uuid{};
    NodeId node{};
    GroupId group{};
    storage::GroupLog log{};
    std::vector<LogIndex> snapshots{};   // for which there are files
    std::vector<uint64_t> body_files{};  // their numbers
};

struct Survivor {
    NodeFiles* files = nullptr;
    storage::Superblock identity{};  // only the uuid is known if the superblock is lost
    storage::WalEnd durable_end{};   // from the superblock's watermark
    std::vector<Replica> replicas{};
    std::string log_damage{};  // why entries may be missing without a trace; empty if none are
};

// Fails only if the directory is of an unknown format.
Result<Survivor> survey(NodeFiles& files, const Report& report);

// Returns the committed entries that the replica's snapshot has replaced, but whose bytes are still in the WAL. It reads
// the whole WAL again.
std::map<LogIndex, storage::Position> covered_entries(const Replica& replica);

}  // namespace quern::disk
