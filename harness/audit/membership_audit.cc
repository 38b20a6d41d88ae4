#include "harness/audit/membership_audit.h"
#include "system/replica/group/group_replica.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness {

void MembershipAudit::applied(GroupId id, const raft::Entry& entry) {
    if (entry.kind != raft::EntryKind::configuration) return;
    Group& group = groups_[id];
    if (entry.index <= group.committed_at) return;
    group.committed = *raft::decode_configuration(entry.payload.span());
    group.committed_at = entry.index;
    if (entry.index == LogIndex(1)) group.first = group.committed;
}

void MembershipAudit::recovered(NodeId self, GroupId group, const raft::Restored& restored) {
    const bool empty = !restored.snapshot.index && restored.entries.empty() && !restored.faulty_from;
    const raft::Configuration& given = restored.snapshot.configuration;
    if (!stays_.contains({self, group}) && !empty) return;
    Stay& stay = stays_[{self, group}];
    stay.newcomer = empty && given.voters.empty();
    if (restored.hard_state.term < stay.erased_in) {
        cluster_.found("R23",
                       fmt::format("{} was erased in term {}, and starts again in term {}", replica_name(self, group),
                                   stay.erased_in.value, restored.hard_state.term.value));
    }
    const Group& known = groups_[group];
    if (!empty || stay.newcomer || !known.committed_at) return;
    if (given == known.first && raft::is_voter(given, self) && !stay.erased_after) return;
    cluster_.found("R23", replica_name(self, group) + " starts as a founder, which it is not");
}

void MembershipAudit::restored(NodeId self, GroupId group, LogIndex index) {
    const auto stay = stays_.find({self, group});
    if (stay == stays_.end() || !std::exchange(stay->second.newcomer, false)) return;
    if (index >= stay->second.erased_after || cluster_.core(self, group) == nullptr) return;
    cluster_.found("R23", fmt::format("{} takes a snapshot at {}, which is of its earlier stay",
                                      replica_name(self, group), index.value));
}

void MembershipAudit::message_leaves(NodeId self, const raft::Message& message) {
    if (!message.entries.empty()) check_append(self, message);
    if (message.reject) return;
    const auto stay = stays_.find({self, message.group});
    if (stay == stays_.end() || !std::exchange(stay->second.newcomer, false)) return;
    cluster_.found("R23",
                   replica_name(self, message.group) + " takes part before a snapshot has given it a configuration");
}

void MembershipAudit::check_append(NodeId self, const raft::Message& message) {
    if (groups_[message.group].committed.learners.empty()) return;
    const raft::Raft* raft = cluster_.core(self, message.group);
    if (raft == nullptr || raft->term() != message.term || message.entries.back().index <= message.commit) return;
    if (!raft::contains(cluster_.decisions().configuration({self, message.group}).learners, message.to)) return;
    cluster_.found("R25", fmt::format("{} sends entry {} to the learner s{}, and has committed {}",
                                      replica_name(self, message.group), message.entries.back().index.value,
                                      message.to.value, message.commit.value));
}

void MembershipAudit::proposes(NodeId self, GroupId group, const raft::Configuration& members) {
    if (!members.joint()) return;
    ++swaps_;
    const LogIndex needed = groups_[group].committed_at;
    for (const NodeId voter : members.voters) {
        if (raft::contains(members.voters_old, voter)) continue;
        if (cluster_.durable_on(voter, group, needed, Term{}, AuditedCluster::Look::thorough)) continue;
        cluster_.found("R25", fmt::format("{} makes s{} a voter, which does not hold entry {}",
                                          replica_name(self, group), voter.value, needed.value));
    }
}

void MembershipAudit::catalogue_applied(const metadata::Catalogue& catalogue) {
    if (catalogue.placement_version() <= placed_at_) return;
    placed_at_ = catalogue.placement_version();
    for (const metadata::GroupRecord& group : catalogue.groups()) groups_[group.id].ended |= group.has_ended();
}

void MembershipAudit::erases(NodeId self, GroupId group, Term term) {
    ++erasures_;
    const Group& known = groups_[group];
    if (!known.ended && raft::contains(raft::members(known.committed), self)) {
        cluster_.found("R24", fmt::format("{} is erased, but the configuration at {} names it",
                                          replica_name(self, group), known.committed_at.value));
    }
    stays_[{self, group}] = {false, term, known.committed_at};
    cluster_.rules().restarted({self, group});
    cluster_.record(self, group).promised = {};
}

}  // namespace quern::harness
