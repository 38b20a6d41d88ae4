// R13: a linearizable read sees everything that any server had applied before the read began. And the leader that
// answers has been confirmed by a majority since then: by a round of heartbeats that left after the read began, with
// a context not used before, in a term of which the leader has applied an entry (thesis 6.4). The rules judge records
// of what leaders and peers said, which the auditor or a test provides.
#pragma once

#include <map>

#include "harness/invariants/raft_rules.h"

namespace quern::harness {

class ReadRules {
public:
    using Who = RaftRules::Who;
    explicit ReadRules(RaftRules::Found found) : found_(std::move(found)) {}

    // A leader sends a heartbeat, or gets a peer's answer to one. Context 0 confirms nothing.
    void asks(Who leader, Term term, uint64_t context);
    void answers(Who peer, NodeId leader, Term term, uint64_t context);
    // A read begins; entries up to `floor` have been applied by some server. Returns a number for ends().
    uint64_t begins(LogIndex floor);
    // Judges a read that was answered from the state after `index`, whose entry is of `term` (0: there is none).
    // Unknown numbers are ignored. The leader may have begun to change its members after the read was confirmed. So a
    // majority of those at `index` will do, or one of the newest.
    void ends(Who who, uint64_t read, LogIndex index, Term term, const raft::Configuration& applied,
              const raft::Configuration& newest);

private:
    // When each of a leader's rounds first left, and the last round that each peer answered.
    struct Rounds {
        std::map<uint64_t, uint64_t> left;
        std::map<NodeId, uint64_t> answered;
    };
    struct Read {
        LogIndex floor;
        uint64_t began = 0;
    };
    // The rounds of one leader, by term.
    using RoundsByTerm = std::map<Term, Rounds>;

    static bool confirmed_by(const Rounds& rounds, const raft::Configuration& members, NodeId self, uint64_t began);

    RaftRules::Found found_;
    std::map<std::pair<GroupId, NodeId>, RoundsByTerm> confirmed_rounds_;
    std::map<uint64_t, Read> reads_;
    uint64_t now_ = 0;  // counts the rounds and reads so far, in place of a clock
};

}  // namespace quern::harness
