#include "harness/audit/election_audit.h"

#include <algorithm>

#include <fmt/format.h>

namespace quern::harness {

// R8: a term begins with a candidate. No node may speak of a term for which nobody stood.
void ElectionAudit::check_term(NodeId self, const raft::Message& message) {
    Group& g = groups_[message.group];
    if (message.kind == raft::MessageKind::pre_vote_request) {
        g.asked.insert({message.term, self});
        LogPosition& end = g.pre_candidates[{message.term, self}];
        end = std::max(end, {message.log_term, message.index});
    }
    if (message.kind == raft::MessageKind::timeout_now) {
        g.asked.insert({message.term.next(), message.to});
    }
    if (message.kind == raft::MessageKind::pre_vote_request || !message.term) return;
    if (message.kind == raft::MessageKind::pre_vote_response && !message.reject) return;
    if (message.kind == raft::MessageKind::vote_request) g.terms.insert(message.term);
    if (g.terms.contains(message.term)) return;
    const raft::Raft* raft = cluster_.core(self, message.group);
    if (raft == nullptr) return;
    const raft::Status status = raft->status();
    const bool stands = status.role == raft::Role::candidate || status.role == raft::Role::leader;
    if (status.term != message.term) return;
    g.terms.insert(message.term);
    // A candidate may give up before its disk has its vote, and so before it has asked anybody for votes.
    if (stands || g.asked.contains({message.term, self}) || stood_in_silence(message.group, message.term)) return;
    cluster_.found("R8", fmt::format("{} is in term {}, which nobody stood for", replica_name(self, message.group),
                                     message.term.value));
}

// True if somebody may have stood for the term without asking for votes. Others may hear of that term by a snapshot
// that the candidate sends. The candidate asked for pre-votes before, and its term is that one or a later one. If its
// process died, nobody can tell.
bool ElectionAudit::stood_in_silence(GroupId group, Term term) const {
    const std::set<Candidate>& asked = groups_.at(group).asked;
    return std::any_of(asked.lower_bound({term, NodeId{}}), asked.lower_bound({term.next(), NodeId{}}),
                       [&](const Candidate& candidate) {
                           const raft::Raft* raft = cluster_.core(candidate.second, group);
                           return raft == nullptr || raft->term() >= term;
                       });
}

// R11: a node whose disk lost entries does not ask for votes, since others may lack the same entries.
void ElectionAudit::check_campaign(NodeId self, const raft::Message& message) {
    const raft::Raft* raft = cluster_.core(self, message.group);
    if (raft == nullptr || !raft->recovering()) return;
    // A request leaves at the end of its turn. The node may have learnt of its loss only after it made the request.
    const raft::Status status = raft->status();
    if (status.role == raft::Role::follower && !status.damaged_from) return;
    cluster_.found("R11", fmt::format("{} stands for election in term {}, and its log is damaged",
                                      replica_name(self, message.group), message.term.value));
}

// R11: a node that would not vote for a candidate does not promise it a vote either.
void ElectionAudit::check_pre_vote(NodeId self, const raft::Message& message) {
    const auto& candidates = groups_[message.group].pre_candidates;
    const auto candidate = candidates.find({message.term, message.to});
    if (candidate != candidates.end()) check_damaged_voter(self, message, candidate->second);
}

void ElectionAudit::check_vote(NodeId self, const raft::Message& message) {
    if (message.kind != raft::MessageKind::vote_request) return check_voter(self, message);
    groups_[message.group].candidates[{message.term, self}] = {message.log_term, message.index};
}

// R11: no node votes for a candidate that lacks a committed entry which the node itself acknowledged.
void ElectionAudit::check_voter(NodeId self, const raft::Message& message) {
    const Group& g = groups_[message.group];
    const LogPosition& promised = cluster_.record(self, message.group).promised;
    const auto candidate = g.candidates.find({message.term, message.to});
    if (candidate == g.candidates.end()) return;
    check_damaged_voter(self, message, candidate->second);
    if (!cluster_.is_truth(message.group, promised) || candidate->second >= promised) return;
    cluster_.found("R11",
                   fmt::format("{} votes for s{} whose log ends at {} (term {}); it acknowledged {} "
                               "(term {}), which is committed",
                               replica_name(self, message.group), message.to.value, candidate->second.index.value,
                               candidate->second.term.value, promised.index.value, promised.term.value));
}

// R11: a node whose disk lost entries votes as if it still had them. The check can read them, since damage leaves the
// original bytes.
void ElectionAudit::check_damaged_voter(NodeId self, const raft::Message& message, const LogPosition& candidate) {
    const raft::Raft* raft = cluster_.core(self, message.group);
    if (raft == nullptr || !raft->recovering()) return;
    cluster_.disk(self).look();
    const DurableLog::Group* log = cluster_.disk(self).find(message.group);
    if (log == nullptr) return;
    const LogPosition had{log->term_at(log->last()), log->last()};
    // The candidate wrote entries of this term itself: it leads by now, and they were written together with the vote.
    if (!had.term || had.term >= message.term || candidate >= had) return;
    cluster_.found("R11", fmt::format("{} votes for s{} whose log ends at {} (term {}); its own was damaged, and "
                                      "ended at {} (term {})",
                                      replica_name(self, message.group), message.to.value, candidate.index.value,
                                      candidate.term.value, had.index.value, had.term.value));
}

}  // namespace quern::harness
