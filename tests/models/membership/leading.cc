// A leader compares the record's target with the configuration in its log, and takes the next step towards it:
// learners -> joint configuration -> new voters -> SettleGroup. It does not remember how far a change has come.
#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

// Returns null, and adds no step, if the log has reached its bound.
State* add_entry(const Expansion& expansion, const Step& step, const Configuration& configuration) {
    const Node& leader = expansion.state.nodes[step.node];
    if (leader.log.size >= expansion.last_index()) return nullptr;
    State& next = expansion.add(step);
    Leadership& leadership = next.terms[leader.term];
    leadership.entries[++leadership.size] = {leader.term, configuration};
    leadership.acknowledged[step.node] = leadership.size;
    next.nodes[step.node].log.size = leadership.size;
    return &next;
}

void add_command(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    if (expansion.calm || state.command_count >= expansion.setup.bounds.commands) return;
    State* next = add_entry(expansion, {.kind = Kind::write_command, .node = id, .term = state.nodes[id].term}, {});
    if (next != nullptr) ++next->command_count;
}

bool have_caught_up(const State& state, const Node& leader, NodeSet learners) {
    const LogIndex needed = state.up_to_configuration(leader.log).size;
    for (NodeId id = 0; id < nodes_max; ++id) {
        if (learners.contains(id) && state.terms[leader.term].acknowledged[id] < needed) return false;
    }
    return true;
}

bool passes_read_barrier(const Expansion& expansion, const Node& leader) {
    NodeSet followers;
    for (NodeId id = 0; id < expansion.setup.bounds.nodes; ++id) {
        const Node& node = expansion.state.nodes[id];
        if (node.replica == Replica::member && node.term <= leader.term) followers.insert(id);
    }
    return expansion.setup.is_quorum(followers, expansion.state.configuration(leader.log));
}

// Returns the state after the step, or null if there is none to take. `step` names the leader and the record.
State* add_step_to_target(const Expansion& expansion, Step step) {
    const State& state = expansion.state;
    const Rules& rules = expansion.setup.rules;
    const Node& leader = state.nodes[step.node];
    const Configuration present = state.configuration(leader.log);
    const NodeSet target = state.records[step.by_record].target;
    const NodeSet missing = target - present.voters;
    if (present.learners != missing) {
        step.kind = Kind::propose_learners;
        step.nodes = missing;
        return add_entry(expansion, step, {.voters = present.voters, .learners = missing});
    }
    if (present.voters != target) {
        if (rules.caught_up && !have_caught_up(state, leader, missing)) return nullptr;
        step.kind = Kind::propose_voters;
        step.nodes = target;
        return add_entry(expansion, step, {.voters = target, .old_voters = present.voters});
    }
    if (state.settle_said[step.by_record] != 0) return nullptr;
    if (rules.settle_barrier && !passes_read_barrier(expansion, leader)) return nullptr;
    step.kind = Kind::say_settle;
    State& next = expansion.add(step);
    next.settle_said[step.by_record] = state.up_to_configuration(leader.log).size;
    return &next;
}

// The leader may know any record from the last one that it saw up to the newest.
void add_steps_to_targets(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& leader = state.nodes[id];
    const bool fresh = expansion.calm || (expansion.setup.rules.fresh_leader && !leader.read_record);
    for (Version version = fresh ? state.version : leader.seen; version <= state.version; ++version) {
        if (state.records[version].settled) continue;
        State* next = add_step_to_target(expansion, {.node = id, .by_record = version});
        if (next == nullptr) continue;
        next->nodes[id].seen = version;
        next->nodes[id].read_record = true;
    }
}

// A change waits until the one before it and an entry of the leader's own term are committed.
bool may_change_configuration(const State& state, const Node& leader) {
    const LogPrefix committed = {leader.term, state.terms[leader.term].committed};
    return state.last_entry(committed).term == leader.term &&
           state.up_to_configuration(leader.log).size <= committed.size;
}

}  // namespace

void add_leader_steps(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Node& leader = state.nodes[id];
    if (leader.role != Role::leader) return;
    add_command(expansion, id);
    if (!may_change_configuration(state, leader)) return;
    const Configuration present = state.configuration(leader.log);
    if (!present.old_voters.empty()) {
        add_entry(expansion, {.kind = Kind::leave_joint, .node = id},
                  {.voters = present.voters, .learners = present.learners});
    } else if (!present.voters.contains(id)) {
        expansion.add({.kind = Kind::step_down, .node = id}).nodes[id].role = Role::follower;
    } else {
        add_steps_to_targets(expansion, id);
    }
}

}  // namespace quern::models::membership
