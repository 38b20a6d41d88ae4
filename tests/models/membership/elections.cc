// Who stands, who votes, and who wins (Ongaro's thesis, 3.4, 3.6.1 and 4.2.2).
#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

Term highest_term(const Expansion& expansion) {
    Term highest = 0;
    for (NodeId id = 0; id < expansion.setup.bounds.nodes; ++id) {
        if (!expansion.gone.contains(id)) highest = std::max(highest, expansion.state.nodes[id].term);
    }
    return highest;
}

// Of two logs the one with the greater value is more up to date.
std::pair<Term, LogIndex> log_rank(const State& state, NodeId id) {
    const LogPrefix log = state.nodes[id].log;
    return {state.last_entry(log).term, log.size};
}

// Voters may stand, and so may those whose removal is perhaps not committed.
bool may_stand(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& node = state.nodes[id];
    if (node.replica != Replica::member || node.role == Role::leader) return false;
    if (expansion.setup.configuration_of(state, node).all_voters().contains(id)) return true;
    LogPrefix before = state.up_to_configuration(node.log);
    if (before.size > 0) --before.size;
    return state.configuration(before).all_voters().contains(id);
}

bool wins_pre_vote(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    NodeSet votes = NodeSet::of(id);
    for (NodeId voter = 0; voter < expansion.setup.bounds.nodes; ++voter) {
        if (expansion.gone.contains(voter) || state.nodes[voter].replica != Replica::member) continue;
        if (log_rank(state, id) >= log_rank(state, voter)) votes.insert(voter);
    }
    return expansion.setup.is_quorum(votes, expansion.setup.configuration_of(state, state.nodes[id]));
}

void add_candidacy(const Expansion& expansion, NodeId id, int term_before) {
    if (term_before >= expansion.last_term()) return;
    const auto term = static_cast<Term>(term_before + 1);
    Node& node = expansion.add({.kind = Kind::stand, .node = id, .term = term}).nodes[id];
    node.term = term;
    node.vote = id;
    node.role = Role::candidate;
    node.votes = NodeSet::of(id);
    node.read_record = false;
}

// A node stands in its next term, or has heard of the highest one before.
void add_candidacies(const Expansion& expansion, NodeId id) {
    if (!may_stand(expansion, id)) return;
    if (expansion.calm && !wins_pre_vote(expansion, id)) return;
    const Term own = expansion.state.nodes[id].term;
    const Term highest = highest_term(expansion);
    if (!expansion.calm && own != highest) add_candidacy(expansion, id, own);
    add_candidacy(expansion, id, highest);
}

// In a calm some answer tells a leader of a newer term.
void add_news_of_a_term(const Expansion& expansion, NodeId id) {
    const Node& leader = expansion.state.nodes[id];
    if (!expansion.calm || leader.role != Role::leader || leader.term == highest_term(expansion)) return;
    Node& node = expansion.add({.kind = Kind::step_down, .node = id}).nodes[id];
    node.role = Role::follower;
    node.term = highest_term(expansion);
    node.vote = nobody;
}

void add_votes(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& voter = state.nodes[id];
    if (voter.replica == Replica::none) return;
    if (voter.replica == Replica::newcomer && expansion.setup.rules.newcomers_mute) return;
    for (NodeId asker = 0; asker < expansion.setup.bounds.nodes; ++asker) {
        const Node& candidate = state.nodes[asker];
        if (asker == id || expansion.gone.contains(asker) || candidate.role != Role::candidate) continue;
        if (candidate.votes.contains(id) || candidate.term < voter.term) continue;
        if (!expansion.setup.configuration_of(state, candidate).all_voters().contains(id)) continue;
        if (candidate.term == voter.term && voter.vote != nobody && voter.vote != asker) continue;
        if (log_rank(state, asker) < log_rank(state, id)) continue;
        State& next = expansion.add({.kind = Kind::vote, .node = id, .candidate = asker, .term = candidate.term});
        if (voter.term < candidate.term) next.nodes[id].become_follower();
        next.nodes[id].term = candidate.term;
        next.nodes[id].vote = asker;
        next.nodes[asker].votes.insert(id);
    }
}

void add_victory(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& candidate = state.nodes[id];
    if (candidate.role != Role::candidate || candidate.log.size >= expansion.last_index()) return;
    const Configuration configuration = expansion.setup.configuration_of(state, candidate);
    if (!expansion.setup.is_quorum(candidate.votes, configuration)) return;

    const Term term = candidate.term;
    State& next = expansion.add({.kind = Kind::vote, .node = id, .candidate = id, .term = term});
    Leadership& leadership = next.terms[term];
    if (leadership.leader != nobody) expansion.note_of_last_step("two leaders in one term");
    leadership.leader = id;
    leadership.size = 0;
    leadership.entries = {};
    for (const Entry& entry : state.entries(candidate.log)) leadership.entries[++leadership.size] = entry;
    leadership.entries[++leadership.size].term = term;
    if (candidate.log.size == 0) leadership.entries[1].configuration.voters = configuration.voters;
    leadership.acknowledged[id] = leadership.size;

    Node& leader = next.nodes[id];
    leader.log = {term, leadership.size};
    leader.role = Role::leader;
    leader.votes = {};
    leader.founds = false;
    if (term > state.committed.term && !next.holds(leader, state.committed)) {
        expansion.note_of_last_step("a new leader lacks a committed entry");
    }
}

}  // namespace

void add_election_steps(const Expansion& expansion, NodeId id) {
    add_candidacies(expansion, id);
    add_news_of_a_term(expansion, id);
    add_votes(expansion, id);
    add_victory(expansion, id);
}

}  // namespace quern::models::membership
