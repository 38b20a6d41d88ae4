// R17: a replica that has loaded a snapshot, its own or a peer's, stores the body of each live message in it. Clients
// do not see it if one is missing, since peers help out, until those fail as well.
//
// A body may be gone because a later entry has removed its message. So the audit waits until the replica has applied
// all that anybody had applied when the snapshot was loaded.
#pragma once

#include "harness/run/audited_cluster.h"

namespace quern::harness {

class BodyAudit {
public:
    explicit BodyAudit(AuditedCluster& cluster) : cluster_(cluster) {}
    // Leaves out the nodes of which `damaged` says that a fault may have destroyed synced data.
    void excuse(Callback<bool(NodeId)> damaged) { damaged_ = std::move(damaged); }

    void restored(NodeId self, GroupId group, LogIndex index);
    void applied(NodeId self, GroupId group, LogIndex index);

private:
    struct Due {
        LogIndex snapshot;
        LogIndex from;
    };
    void check(replica::ReplicaHost& host, GroupId group, LogIndex snapshot);

    AuditedCluster& cluster_;
    Callback<bool(NodeId)> damaged_;
    std::map<std::pair<NodeId, GroupId>, Due> due_;
};

}  // namespace quern::harness
