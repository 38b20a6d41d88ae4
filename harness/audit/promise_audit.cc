#include "harness/audit/promise_audit.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "harness/plan/concerns.h"

namespace quern::harness {

bool PromiseAudit::drawn() {
    return bounded(draw(cluster_.world().seed(), Concern::sample, 0, ++draws_), 1'000'000) < deep_per_million_;
}

// --- entries ------------------------------------------------------------------------------------------

void PromiseAudit::check_append(NodeId self, const raft::Message& message) {
    ++promises_;
    check_identity(self, message.group);
    check_against_leader(self, message);
    const raft::Raft* raft = cluster_.core(self, message.group);
    Term term;
    if (raft != nullptr && raft->term() == message.term) term = raft->term_at(message.index);
    if (!cluster_.durable_on(self, message.group, message.index, term, Look::thorough)) {
        const DurableLog& disk = cluster_.disk(self);
        const DurableLog::Group* log = disk.find(message.group);
        cluster_.rules().promise({self, message.group}, false,
                                 fmt::format("says that it holds index {} (term {}), and its disk ends at {} ({}, "
                                             "term there {})",
                                             message.index.value, term.value, log != nullptr ? log->last().value : 0,
                                             disk.place(), log != nullptr ? log->term_at(message.index).value : 0));
    }
    LogPosition& promised = cluster_.record(self, message.group).promised;
    if (term) promised = std::max(promised, {term, message.index});
    if (drawn()) check_durable(self, message.group);
}

// R3, R4: the leader has every entry that a follower acknowledges or takes for committed.
void PromiseAudit::check_against_leader(NodeId self, const raft::Message& message) {
    const raft::Raft* own = cluster_.core(self, message.group);
    const raft::Raft* leader = cluster_.core(message.to, message.group);
    if (own == nullptr || leader == nullptr) return;
    if (leader->role() != raft::Role::leader || leader->term() != message.term || own->term() != message.term) return;
    const raft::Status mine = own->status();
    const raft::Status theirs = leader->status();
    auto differs = [&](LogIndex index) {
        if (index < mine.first || index < theirs.first) return false;
        return index > theirs.last || own->term_at(index) != leader->term_at(index);
    };
    if (differs(message.index)) {
        cluster_.found("R3", fmt::format("{} acknowledges entry {} (term {}) to s{}, which has none like it",
                                         replica_name(self, message.group), message.index.value,
                                         own->term_at(message.index).value, message.to.value));
    } else if (differs(mine.commit)) {
        cluster_.found("R4", fmt::format("{} holds entry {} (term {}) for committed, and its leader s{} has none "
                                         "like it",
                                         replica_name(self, message.group), mine.commit.value,
                                         own->term_at(mine.commit).value, message.to.value));
    }
}

// R9: a client hears of an entry only when a majority would still have it after a power cut of all nodes.
void PromiseAudit::check_answer(NodeId self, GroupId group, LogIndex index) {
    ++promises_;
    const LogTree& tree = cluster_.decisions().tree(group);
    const LogPosition end = cluster_.decisions().end({self, group});
    const Term term = tree.at(end, index).term;
    const auto count = [&](const std::vector<NodeId>& voters) {
        const auto durable = [&](Look how) {
            const auto holds = [&](NodeId node) { return cluster_.durable_on(node, group, index, term, how); };
            return static_cast<size_t>(std::ranges::count_if(voters, holds));
        };
        const size_t quickly = durable(Look::quick);
        return RaftRules::Voters{voters.size(), quickly > voters.size() / 2 ? quickly : durable(Look::thorough)};
    };
    // The leader may have counted by any configuration from the entry's own on.
    std::vector<RaftRules::Voters> halves;
    tree.any_configuration(end, index, [&](const raft::Configuration& members) {
        halves = {count(members.voters)};
        if (members.joint()) halves.push_back(count(members.voters_old));
        return std::ranges::all_of(halves, [](const auto& half) { return half.durable > half.size / 2; });
    });
    cluster_.rules().answer({self, group}, index, halves);
}

// --- votes --------------------------------------------------------------------------------------------

void PromiseAudit::check_vote(NodeId self, const raft::Message& message) {
    ++promises_;
    const NodeId grantee = message.kind == raft::MessageKind::vote_request ? self : message.to;
    check_identity(self, message.group);
    cluster_.rules().vote({self, message.group}, message.term, grantee);
    if (vote_kept(self, message.group, {message.term, grantee})) return;
    const DurableLog::Group* log = cluster_.disk(self).find(message.group);
    cluster_.rules().promise(
        {self, message.group}, false,
        fmt::format("votes for s{} in term {}; its disk has {} in term {}", grantee.value, message.term.value,
                    log && log->hard_state.voted_for ? fmt::format("a vote for s{}", log->hard_state.voted_for.value)
                                                     : "no vote",
                    log ? log->hard_state.term.value : 0));
}

bool PromiseAudit::vote_kept(NodeId self, GroupId group, const raft::HardState& promised) {
    DurableLog& disk = cluster_.disk(self);
    auto kept = [&] {
        const DurableLog::Group* log = disk.find(group);
        return log != nullptr && (log->hard_state == promised || log->hard_state.term > promised.term);
    };
    if (kept()) return true;
    disk.look();
    if (kept()) return true;
    disk.start_over();
    return kept();
}

// R11: promises belong to the disk that they were written to. Another disk's log has another mark.
void PromiseAudit::check_identity(NodeId self, GroupId group) {
    if (const uint64_t owner = cluster_.disk(self).owner()) cluster_.rules().identity({self, group}, owner);
}

// --- restarts -----------------------------------------------------------------------------------------

void PromiseAudit::check_recovery(NodeId self, GroupId group, const raft::Restored& restored) {
    cluster_.disk(self).look();
    const DurableLog::Group* log = cluster_.disk(self).find(group);
    if (!cluster_.has_lost_disk(self)) cluster_.rules().recovered_vote({self, group}, restored.hard_state);
    const LogIndex snapshot = restored.snapshot.index;
    const bool empty = restored.entries.empty();
    const LogIndex first = empty ? snapshot.next() : restored.entries.front().index;
    const LogIndex last = empty ? snapshot : restored.entries.back().index;
    cluster_.rules().recovered({self, group}, snapshot, first, last, log != nullptr ? log->last() : LogIndex{});
}

// A node that knows that its log is damaged is excused.
void PromiseAudit::check_kept(NodeId self, GroupId group) {
    ReplicaRecord& record = cluster_.record(self, group);
    const raft::Raft* raft = cluster_.core(self, group);
    if (raft == nullptr) return;
    const bool fresh = !std::exchange(record.known, true);
    if (raft->recovering() || !cluster_.is_truth(group, record.promised)) return;
    const raft::Status status = raft->status();
    const LogPosition& promised = record.promised;
    const bool has = status.last >= promised.index &&
                     (promised.index < status.first || raft->term_at(promised.index) == promised.term);
    if (has) return;
    // A leader between the entry's term and the one that committed it may lack it, and its appends may come late.
    const LogPosition last{raft->term_at(status.last), status.last};
    if (last.term > promised.term && status.commit < promised.index && !cluster_.is_truth(group, last)) return;
    cluster_.found(fresh ? "R10" : "R7",
                   fmt::format("{} acknowledged entry {} (term {}), which is committed; {} its log ends at {} and it "
                               "does not know of any damage",
                               replica_name(self, group), promised.index.value, promised.term.value,
                               fresh ? "after a restart" : "now", status.last.value));
    record.promised = {};  // so that it is reported once
}

void PromiseAudit::check_durable(NodeId self, GroupId group) {
    const raft::Raft* raft = cluster_.core(self, group);
    if (raft == nullptr) return;
    ++deep_checks_;
    const raft::Status status = raft->status();
    if (!status.persisted) return;
    DurableLog& disk = cluster_.disk(self);
    if (!cluster_.durable_on(self, group, status.persisted, Term{}, Look::thorough)) {
        const DurableLog::Group* log = disk.find(group);
        return cluster_.found(
            "R10", fmt::format("{} takes index {} for durable, and its disk ends at {} ({})", replica_name(self, group),
                               status.persisted.value, log != nullptr ? log->last().value : 0, disk.place()));
    }
    // holds() accepts an older entry at the same index, so the terms that are on the disk now are compared.
    disk.look();
    const DurableLog::Group* log = disk.find(group);
    for (LogIndex i = status.persisted; i >= status.first && log != nullptr && i > log->base; i = i.prev()) {
        if (raft->term_at(i) == log->term_at(i)) continue;
        return cluster_.found(
            "R10", fmt::format("{} holds entry {} of term {}, its disk one of term {}", replica_name(self, group),
                               i.value, raft->term_at(i).value, log->term_at(i).value));
    }
}

}  // namespace quern::harness
