// Checks how replicas come and go: newcomers have no past (R23), a replica is erased only when its group has settled
// without it (R24), and a learner gets only what is committed, and votes only once it holds the log (R25).
#pragma once

#include <map>
#include <utility>

#include "harness/audit/audited_cluster.h"
#include "system/metadata/catalogue.h"

namespace quern::harness {

class MembershipAudit {
public:
    explicit MembershipAudit(AuditedCluster& cluster) : cluster_(cluster) {}

    // These are called as those of replica::ReplicaObserver are.
    void applied(GroupId group, const raft::Entry& entry);
    void recovered(NodeId self, GroupId group, const raft::Restored& restored);
    void restored(NodeId self, GroupId group, LogIndex index);
    void message_leaves(NodeId self, const raft::Message& message);
    // A leader has appended this configuration.
    void proposes(NodeId self, GroupId group, const raft::Configuration& members);
    // Notes which groups have ended.
    void catalogue_applied(const metadata::Catalogue& catalogue);
    void erases(NodeId self, GroupId group, Term term);

    // These count what has happened so far.
    uint64_t erasures() const { return erasures_; }
    uint64_t swaps() const { return swaps_; }

private:
    struct Group {
        raft::Configuration first;
        raft::Configuration committed;  // the latest
        LogIndex committed_at;
        bool ended = false;
    };
    struct Stay {
        bool newcomer = false;
        Term erased_in;
        LogIndex erased_after;  // the group's latest configuration then
    };
    void check_append(NodeId self, const raft::Message& message);

    AuditedCluster& cluster_;
    std::map<GroupId, Group> groups_;
    std::map<std::pair<NodeId, GroupId>, Stay> stays_;  // of those that were newcomers, or erased
    CatalogueVersion placed_at_;
    uint64_t erasures_ = 0;
    uint64_t swaps_ = 0;
};

}  // namespace quern::harness
