// A node starts and erases its replica as the record says. It may know any record from the last one that it saw up to
// the newest.
#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

void add_start(const Expansion& expansion, Step step) {
    const Record& record = expansion.state.records[step.by_record];
    step.kind = Kind::start_replica;
    step.as_founder = record.founders.contains(step.node) && expansion.setup.rules.late_founds;
    Node& node = expansion.add(step).nodes[step.node];
    node.seen = step.by_record;
    node.floor = record.settled_at;
    node.founds = step.as_founder;
    node.replica = step.as_founder ? Replica::member : Replica::newcomer;
}

// `step` names the node and the record.
void add_steps_by_record(const Expansion& expansion, Step step) {
    const State& state = expansion.state;
    const NodeId id = step.node;
    const Version version = step.by_record;
    const Record& record = state.records[version];
    const bool has_replica = state.nodes[id].replica != Replica::none;
    if (!has_replica && (record.target | record.founders).contains(id)) add_start(expansion, step);
    if (!record.leaving.contains(id)) return;
    if (has_replica && state.nodes[id].erases_by == 0) {
        // Erasing is a step of its own, so that anything can happen in between.
        step.kind = Kind::read_leaving;
        Node& node = expansion.add(step).nodes[id];
        node.seen = node.erases_by = version;
    } else if (!has_replica && !state.forget_said[id].contains(version)) {
        // A node that has nothing and is still listed says so under the record as it is now.
        step.kind = Kind::erase;
        State& next = expansion.add(step);
        next.nodes[id].seen = version;
        next.forget_said[id].insert(version);
    }
}

void add_erasure(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    const Version version = state.nodes[id].erases_by;
    if (version == 0) return;
    State& next = expansion.add({.kind = Kind::erase, .node = id, .by_record = version});
    if (state.configuration(state.committed).members().contains(id)) {
        expansion.note_of_last_step("a replica is erased that its group names");
    }
    next.forget_said[id].insert(version);
    Node& node = next.nodes[id];
    node.become_follower();
    node.replica = Replica::none;
    node.log = {};
    node.founds = false;
    node.erases_by = 0;
    if (expansion.setup.rules.vote_kept) return;
    node.term = 0;
    node.vote = nobody;
}

}  // namespace

void add_restart(const Expansion& expansion, NodeId id) {
    if (expansion.calm || expansion.state.restart_count >= expansion.setup.bounds.restarts) return;
    State& next = expansion.add({.kind = Kind::restart, .node = id});
    ++next.restart_count;
    Node& node = next.nodes[id];
    node.become_follower();
    node.erases_by = 0;
    // The catalogue's log is applied again, from wherever its last snapshot stands.
    node.seen = expansion.setup.rules.fresh_node ? next.version : first_version;
    if (node.replica == Replica::newcomer) node.replica = Replica::none;
}

void add_placing_steps(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    for (Version version = expansion.calm ? state.version : state.nodes[id].seen; version <= state.version; ++version) {
        add_steps_by_record(expansion, {.node = id, .by_record = version});
    }
    add_erasure(expansion, id);
}

}  // namespace quern::models::membership
