// R17: a replica that has loaded a snapshot, its own or a peer's, stores the body of each live message in it. Clients
// do not see it if one is missing, since peers help out, until those fail as well.
//
// A body may be gone because a later entry has removed its message. So the audit waits until the replica has applied
// all that anybody had applied when the snapshot was loaded.
//
// A body may also be missing because a fault has destroyed it at the snapshot's sender, and no peer gave a good copy.
// The snapshot is sent all the same, or else one bad sector would stop the whole group. That excuses the replicas which
// had no copy of their own; L18 demands that they get one.
//
// A power cut at the wrong instant is rare. So the audit also looks at the disk after each entry, as if one came then:
// the stored bodies of the snapshot that the log names must survive it, and no footer may name records that might not.
//
// R15: what such a replica has cached up to the snapshot's index is what was committed there. Reads of bodies ask the
// cache first, but a client would see wrong bytes only if this replica came to lead before they are evicted.
#pragma once

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class BodyAudit {
public:
    explicit BodyAudit(AuditedCluster& cluster) : cluster_(cluster) {}
    // Leaves out the nodes of which `damaged` says that a fault may have destroyed synced data.
    void excuse(Callback<bool(NodeId)> damaged) { damaged_ = std::move(damaged); }

    void restored(NodeId self, GroupId group, LogIndex index);
    void left_out(NodeId sender, GroupId group, const BodyRef& body);
    void erased(NodeId self, GroupId group) { due_.erase({self, group}); }
    void applied(NodeId self, GroupId group, LogIndex index);
    // R25: the leader makes this learner a voter, so the learner has the bodies that are live at the leader.
    void check_new_voter(NodeId leader, GroupId group, NodeId learner);
    // R14: the snapshot that the durable log names would survive a power cut. Peers would hide its loss.
    void check_snapshot_file(NodeId self, GroupId group);

private:
    struct Due {
        LogIndex snapshot;
        LogIndex from;
    };
    void check_loaded(NodeId self, GroupId group, LogIndex index);
    void check_disk(NodeId self, GroupId group);
    void check_cache(replica::ReplicaHost& host, GroupId group, LogIndex snapshot);
    void check(replica::ReplicaHost& host, GroupId group, LogIndex snapshot);

    AuditedCluster& cluster_;
    Callback<bool(NodeId)> damaged_;
    std::map<std::pair<NodeId, GroupId>, Due> due_;
    // The snapshot and the point of the disk's names when its bodies were last read. Nothing else takes one away.
    std::map<std::pair<NodeId, GroupId>, std::pair<LogIndex, uint64_t>> read_at_;
    std::set<std::tuple<NodeId, GroupId, BodyRef>> never_had_;  // when a sender of a snapshot had lost them
};

}  // namespace quern::harness
