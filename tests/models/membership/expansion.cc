#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

// A leader commits as soon as it may. That is no step of its own, which saves states.
Harm commit_what_counts(const Setup& setup, State& state, Term term) {
    Leadership& leadership = state.terms[term];
    const Configuration configuration = setup.configuration_of(state, state.nodes[leadership.leader]);
    for (LogIndex index = leadership.size; index > leadership.committed; --index) {
        if (leadership.entries[index].term != term) break;
        NodeSet holders = NodeSet::of(leadership.leader);
        for (NodeId id = 0; id < setup.bounds.nodes; ++id) {
            if (leadership.acknowledged[id] >= index) holders.insert(id);
        }
        if (!setup.is_quorum(holders, configuration)) continue;
        const LogPrefix before = {state.committed.term, std::min(state.committed.size, index)};
        leadership.committed = index;
        if (index > state.committed.size) state.committed = {term, index};
        if (!state.holds(state.nodes[leadership.leader], before)) return "a committed entry is overwritten";
        break;
    }
    return {};
}

Harm check_replicas_are_listed(const Setup& setup, const State& state) {
    for (NodeId id = 0; id < setup.bounds.nodes; ++id) {
        if (state.nodes[id].replica == Replica::none || state.record().held.contains(id)) continue;
        return "a replica that the record does not list";
    }
    return {};
}

// The majorities are those of the last committed configuration, or of a later one in the log of who committed it.
Harm check_majorities_hold_the_log(const Setup& setup, const State& state) {
    NodeSet holders;
    for (NodeId id = 0; id < setup.bounds.nodes; ++id) {
        const Node& node = state.nodes[id];
        if (node.replica == Replica::member && state.holds(node, state.committed)) holders.insert(id);
    }
    const Leadership& leadership = state.terms[state.committed.term];
    for (LogIndex index = state.up_to_configuration(state.committed).size; index <= leadership.size; ++index) {
        const Entry& entry = leadership.entries[index];
        if (entry.is_configuration() && setup.is_quorum(holders, entry.configuration)) return {};
    }
    return "what is committed lies on less than a majority";
}

}  // namespace

State initial_state(const Bounds& bounds) {
    State state;
    state.committed = {.term = 1, .size = 1};
    Leadership& first = state.terms[1];
    first.leader = 0;
    first.size = first.committed = 1;
    first.entries[1] = {.term = 1, .configuration = {.voters = bounds.founders}};
    for (NodeId id = 0; id < bounds.nodes; ++id) {
        if (!(bounds.founders - bounds.late).contains(id)) continue;
        Node& node = state.nodes[id];
        node.term = 1;
        node.vote = first.leader;
        node.log = state.committed;
        node.replica = Replica::member;
        first.acknowledged[id] = 1;
    }
    state.nodes[first.leader].role = Role::leader;
    state.nodes[first.leader].read_record = true;
    Record& record = state.records[first_version];
    record.target = record.held = record.founders = bounds.founders;
    record.settled = true;
    return state;
}

void expand(const Expansion& expansion) {
    const Setup& setup = expansion.setup;
    for (NodeId id = 0; id < setup.bounds.nodes; ++id) {
        if (expansion.gone.contains(id)) continue;
        add_restart(expansion, id);
        add_election_steps(expansion, id);
        add_replication_steps(expansion, id);
        add_leader_steps(expansion, id);
        add_placing_steps(expansion, id);
        add_forget_replica(expansion, id);
    }
    add_settle_group(expansion);
    add_set_target(expansion);
    for (auto& successor : expansion.successors) {
        for (Term term = 1; term <= terms_max; ++term) {
            if (successor.state.is_leading(term)) successor.note(commit_what_counts(setup, successor.state, term));
        }
        if (expansion.calm) continue;
        successor.note(check_replicas_are_listed(setup, successor.state));
        successor.note(check_majorities_hold_the_log(setup, successor.state));
    }
}

}  // namespace quern::models::membership
