// Checks who stands for election and who votes for whom: a term has a candidate (R8), and
// nobody helps to elect a leader that lacks what is committed (R11).
#pragma once

#include <map>
#include <set>
#include <utility>

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class ElectionAudit {
public:
    // `cluster` must outlive this object.
    explicit ElectionAudit(AuditedCluster& cluster) : cluster_(cluster) {}

    // Checks the term of a message that a node sends. To be called first, for every message that leaves.
    void check_term(NodeId self, const raft::Message& message);
    // Checks a request for votes, or for pre-votes.
    void check_campaign(NodeId self, const raft::Message& message);
    // Checks a pre-vote that was given.
    void check_pre_vote(NodeId self, const raft::Message& message);
    // Checks a vote, which a candidate gives itself by asking for others.
    void check_vote(NodeId self, const raft::Message& message);

private:
    using Candidate = std::pair<Term, NodeId>;
    struct Group {
        std::set<Term> terms;       // for which somebody stood
        std::set<Candidate> asked;  // who may stand: they asked for pre-votes, or their leader told them to
        std::map<Candidate, LogPosition> candidates;      // where their logs ended
        std::map<Candidate, LogPosition> pre_candidates;  // the farthest end that their logs had
    };
    bool stood_in_silence(GroupId group, Term term) const;
    void check_voter(NodeId self, const raft::Message& message);
    void check_damaged_voter(NodeId self, const raft::Message& message, const LogPosition& candidate);

    AuditedCluster& cluster_;
    std::map<GroupId, Group> groups_;
};

}  // namespace quern::harness
