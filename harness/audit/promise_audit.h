// Checks that nodes keep their promises. Entries and votes are durable before anybody hears of them (R7, R9), and are
// there after a restart (R10), on the disk that they were written to (R11).
#pragma once

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class PromiseAudit {
public:
    // `cluster` must outlive this object. For `deep_per_million` of a million acknowledgements it compares a node's
    // whole log with its disk.
    PromiseAudit(AuditedCluster& cluster, uint64_t deep_per_million)
        : cluster_(cluster), deep_per_million_(deep_per_million) {}

    // Checks a message by which a node acknowledges entries.
    void check_append(NodeId self, const raft::Message& message);
    // Checks a vote, for the voter itself or for another candidate.
    void check_vote(NodeId self, const raft::Message& message);
    // Checks an answer that tells a client that its command, the entry at `index`, was applied.
    void check_answer(NodeId self, GroupId group, LogIndex index);
    // Checks what a replica has restored after a restart.
    void check_recovery(NodeId self, GroupId group, const raft::Restored& restored);

    // Checks that a replica has the entries that it acknowledged and that are committed.
    void check_kept(NodeId self, GroupId group);
    // Checks that the disk has exactly the entries that the replica takes for durable.
    void check_durable(NodeId self, GroupId group);

    uint64_t promises() const { return promises_; }
    uint64_t deep_checks() const { return deep_checks_; }

private:
    using Look = AuditedCluster::Look;
    bool drawn();
    void check_identity(NodeId self, GroupId group);
    void check_against_leader(NodeId self, const raft::Message& message);
    bool vote_kept(NodeId self, GroupId group, const raft::HardState& promised);

    AuditedCluster& cluster_;
    const uint64_t deep_per_million_;
    uint64_t draws_ = 0;
    uint64_t promises_ = 0;
    uint64_t deep_checks_ = 0;
};

}  // namespace quern::harness
