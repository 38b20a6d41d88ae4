// Decides what a disk may lose without a trace, and keeps the account of it.
//
// A disk may confirm its last syncs and yet not store them. The log then looks whole, and its node has broken a promise
// without knowing it. Raft cannot survive that for a vote, nor for an entry whose majority needed this disk. The cluster
// must survive it for all other entries.
#pragma once

#include <vector>

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class LossLedger {
public:
    // `cluster` must outlive this object.
    explicit LossLedger(AuditedCluster& cluster) : cluster_(cluster) {}

    // True if every promise to clients holds without this batch. `sound` are the nodes whose disks never lose data.
    bool may_lose(const storage::Head& batch, const std::vector<NodeId>& sound);
    // Releases the node from what it acknowledged of the batch, and of all behind it.
    void note_lost(NodeId node, const storage::Head& batch);

private:
    bool is_spare_copy(GroupId group, const storage::EntryRecord& entry, const std::vector<NodeId>& sound);

    AuditedCluster& cluster_;
};

}  // namespace quern::harness
