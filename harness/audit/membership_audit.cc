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
        bodies_.check_new_voter(self, group, voter);
        if (cluster_.durable_on(voter, group, needed, Term{}, AuditedCluster::Look::thorough)) continue;
        cluster_.found("R25", fmt::format("{} makes s{} a voter, which does not hold entry {}",
                                          replica_name(self, group), voter.value, needed.value));
    }
}

void MembershipAudit::read_ends(GroupId id, uint64_t read, const raft::Configuration& members) {
    Group& group = groups_[id];
    if (group.record.target.empty() || group.confirmed_at || read <= group.last_read_before) return;
    if (members != raft::Configuration{group.record.target, {}, {}}) return;
    std::vector<LogPosition>& ends = group.confirmed_at.emplace();
    for (const NodeId node : cluster_.nodes()) ends.push_back(cluster_.decisions().end({node, metadata_group}));
}

void MembershipAudit::catalogue_applied(const metadata::Catalogue& catalogue, LogPosition entry) {
    if (catalogue.placement_version() <= placed_at_) return;
    placed_at_ = catalogue.placement_version();
    for (const metadata::GroupRecord& group : catalogue.groups()) recorded(group, entry);
}

void MembershipAudit::recorded(const metadata::GroupRecord& record, LogPosition entry) {
    Group& known = groups_[record.id];
    if (record.version <= known.record.version) return;
    if (!known.record.target.empty() && record.target.empty() && !record.has_ended())
        check_settling(known, record, entry);
    known.record = record;
    known.last_read_before = last_read_;
    known.confirmed_at.reset();
}

// All other replicas are erased after this step. A deposed leader that takes it does harm only if the target has just
// returned to its old voters, which is rare. So the proof that it still leads is checked as well as the result.
void MembershipAudit::check_settling(const Group& known, const metadata::GroupRecord& record, LogPosition entry) {
    DecisionRules& logs = cluster_.decisions();
    const raft::Configuration settled{record.replicas, {}, {}};
    const auto had_entry = [&](LogPosition end) { return logs.tree(metadata_group).includes(end, entry); };
    if (logs.tree(record.id).configuration(logs.committed(record.id)).members != settled) {
        cluster_.found("R24", fmt::format("group {} settles, but has committed other members", record.id.value));
    } else if (!known.confirmed_at || std::ranges::any_of(*known.confirmed_at, had_entry)) {
        cluster_.found("R24", fmt::format("group {} is proposed as settled before a read has confirmed its voters",
                                          record.id.value));
    }
}

void MembershipAudit::erases(NodeId self, GroupId group, Term term) {
    ++erasures_;
    const Group& known = groups_[group];
    if (!known.record.has_ended() && raft::contains(raft::members(known.committed), self)) {
        cluster_.found("R24", fmt::format("{} is erased, but the configuration at {} names it",
                                          replica_name(self, group), known.committed_at.value));
    }
    stays_[{self, group}] = {false, term, known.committed_at};
    cluster_.rules().restarted({self, group});
    cluster_.record(self, group).promised = {};
}

}  // namespace quern::harness
