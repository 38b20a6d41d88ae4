#include "harness/invariants/read_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "harness/invariants/log_tree.h"

namespace quern::harness {

void ReadRules::asks(Who leader, Term term, uint64_t context) {
    if (context == 0) return;
    confirmed_rounds_[{leader.group, leader.node}][term].left.try_emplace(context, ++now_);
}

void ReadRules::answers(Who peer, NodeId leader, Term term, uint64_t context) {
    if (context == 0) return;
    uint64_t& answered = confirmed_rounds_[{peer.group, leader}][term].answered[peer.node];
    answered = std::max(answered, context);
}

uint64_t ReadRules::begins(LogIndex floor) {
    reads_[++now_] = {floor, now_};
    return now_;
}

bool ReadRules::confirmed_by(const Rounds& rounds, const raft::Configuration& members, NodeId self, uint64_t began) {
    auto has = [&](NodeId voter) {
        if (voter == self) return true;
        const auto answered = rounds.answered.find(voter);
        if (answered == rounds.answered.end()) return false;
        const auto left = rounds.left.find(answered->second);
        return left != rounds.left.end() && left->second > began;
    };
    return has_quorum(members, has);
}

void ReadRules::ends(Who who, uint64_t read, LogIndex index, Term term, const raft::Configuration& applied,
                     const raft::Configuration& newest) {
    const auto begun = reads_.find(read);
    if (begun == reads_.end()) return;
    const Read known = begun->second;
    reads_.erase(begun);
    if (index < known.floor) {
        return found_("R13", fmt::format("{} answers a read from its state at {}; entry {} was applied "
                                         "elsewhere before the read began",
                                         replica_name(who), index.value, known.floor.value));
    }
    const auto confirms = [&](const Rounds& rounds) {
        return confirmed_by(rounds, applied, who.node, known.began) ||
               confirmed_by(rounds, newest, who.node, known.began);
    };
    if (confirms({})) return;  // a single voter is a majority
    // Any term of the leader may have confirmed it. A leader may be deposed between the confirmation and the look at
    // the state, which the read must still see.
    Term confirmed;
    for (const auto& [term_led, rounds] : confirmed_rounds_[{who.group, who.node}]) {
        if (!confirms(rounds)) continue;
        if (term_led <= term) return;
        confirmed = term_led;
    }
    if (confirmed) {
        return found_("R13", fmt::format("{} answers a read as leader of term {}, and has applied nothing of "
                                         "that term",
                                         replica_name(who), confirmed.value));
    }
    found_("R13", fmt::format("{} answers a read, and no majority has said since it began that s{} still "
                              "leads",
                              replica_name(who), who.node.value));
}

}  // namespace quern::harness
