// Checks what leaders do with their logs: they only append (R2), hold what is committed, and commit by counting entries
// of their own term alone (R4).
#pragma once

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class LeaderAudit {
public:
    explicit LeaderAudit(AuditedCluster& cluster) : cluster_(cluster) {}

    // Checks a message that only a leader may send.
    void check_leader(NodeId self, const raft::Message& message);
    // Checks the log of a replica that leads.
    void check_log(NodeId self, GroupId group, const raft::Raft& raft);
    // Notes what a leader learns from a peer that has lost a snapshot: the entry at `position` is committed.
    void known_committed(NodeId self, GroupId group, const LogPosition& position);

private:
    void check_commit_rule(NodeId self, const raft::Message& message, const raft::Raft& raft);

    AuditedCluster& cluster_;
};

}  // namespace quern::harness
