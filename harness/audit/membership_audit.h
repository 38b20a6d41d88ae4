// Checks how replicas come and go: newcomers have no past (R23), a group settles only on voters that its leader has
// confirmed, and a replica is erased only when its group does without it (R24). A learner gets only what is committed,
// and votes only once it holds the log and the bodies (R25).
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "harness/audit/body_audit.h"
#include "system/metadata/catalogue.h"

namespace quern::harness {

class MembershipAudit {
public:
    MembershipAudit(AuditedCluster& cluster, BodyAudit& bodies) : cluster_(cluster), bodies_(bodies) {}

    // These are called as those of replica::ReplicaObserver are.
    void applied(GroupId group, const raft::Entry& entry);
    void recovered(NodeId self, GroupId group, const raft::Restored& restored);
    void restored(NodeId self, GroupId group, LogIndex index);
    void message_leaves(NodeId self, const raft::Message& message);
    // A leader has appended this configuration.
    void proposes(NodeId self, GroupId group, const raft::Configuration& members);
    // Reads have rising numbers. `members` is the configuration at the index that the leader reads.
    void read_begins(uint64_t read) { last_read_ = read; }
    void read_ends(GroupId group, uint64_t read, const raft::Configuration& members);
    // The catalogue has applied this entry of group 0.
    void catalogue_applied(const metadata::Catalogue& catalogue, LogPosition entry);
    void recorded(const metadata::GroupRecord& record, LogPosition entry);
    void erases(NodeId self, GroupId group, Term term);

    // These count what has happened so far.
    uint64_t erasures() const { return erasures_; }
    uint64_t swaps() const { return swaps_; }

private:
    struct Group {
        raft::Configuration first;
        raft::Configuration committed;  // the latest
        LogIndex committed_at;
        metadata::GroupRecord record{};  // the latest
        uint64_t last_read_before = 0;   // that record
        // Where the logs of group 0 ended when a later read first found the group at the record's target.
        std::optional<std::vector<LogPosition>> confirmed_at{};
    };
    struct Stay {
        bool newcomer = false;
        Term erased_in;
        LogIndex erased_after;  // the group's latest configuration then
    };
    void check_append(NodeId self, const raft::Message& message);
    void check_settling(const Group& known, const metadata::GroupRecord& record, LogPosition entry);

    AuditedCluster& cluster_;
    BodyAudit& bodies_;
    std::map<GroupId, Group> groups_;
    std::map<std::pair<NodeId, GroupId>, Stay> stays_;  // of those that were newcomers, or erased
    CatalogueVersion placed_at_;
    uint64_t last_read_ = 0;
    uint64_t erasures_ = 0;
    uint64_t swaps_ = 0;
};

}  // namespace quern::harness
