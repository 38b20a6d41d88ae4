// Frees the disk space of deleted messages early while a disk is short of space: in the log, in snapshot files and in
// body segments. It starts only work that fits on the disk and frees more than it writes, so it is idle on a disk that
// is full of live messages or of other programs' files. On any disk it keeps the log short, and replaces the snapshot
// of a backlog that has been drained. The host owns it.
#pragma once

#include <map>
#include <utility>

#include "system/replica/host/registry/hosted_groups.h"

namespace quern::replica {

class SpaceReclaimer {
public:
    // All arguments outlive this object.
    SpaceReclaimer(GroupHost& host, const HostOptions& options, HostedGroups& groups)
        : host_(host), groups_(groups), segment_bytes_(options.storage.segment_bytes) {}

    void every_ping();
    // Has the groups that hold the oldest part of a long log take a snapshot now. Groups with little traffic take few
    // otherwise.
    void free_log_space();

private:
    struct Stall {
        LogIndex match;
        Instant since;
    };
    uint64_t copied_bytes(GroupId group) const;
    bool may_snapshot(GroupReplica& replica) const;
    bool may_refuse_sends() const;
    void block_snapshots_that_do_not_fit();
    void truncate_log();
    // Takes the snapshots that write at most this fraction of the one they replace.
    void replace_large_snapshots(uint64_t shrink_factor);
    void help_full_followers();

    GroupHost& host_;
    HostedGroups& groups_;
    uint64_t segment_bytes_;
    bool was_low_ = false;
    std::map<std::pair<GroupId, NodeId>, Stall> stalls_;  // followers that are behind and have a full disk
};

}  // namespace quern::replica
