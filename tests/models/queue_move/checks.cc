#include "tests/models/queue_move/checks.h"

namespace quern::models::queue_move {

namespace {

Harm check_copies_of(const State& state, Incarnation queue) {
    const Record& record = state.record();
    int open_count = 0;
    for (GroupId group = 0; group < group_count; ++group) {
        const Copy& copy = state.groups[group].copies[queue];
        if (!copy.exists) continue;
        if (copy.is_open()) {
            ++open_count;
            if (state.dropped.contains(queue)) return "a queue is open after its deletion was answered";
            if (copy.contents != state.due_contents(queue)) return "a queue is open without what was done to it";
        }
        if (record.life == Life::none || record.queue != queue) {
            return "a copy is left of a queue that the catalogue has forgotten";
        }
        if (record.is_at_rest() && record.group != group) return "a copy is left after the end of the move";
    }
    return open_count > 1 ? "a queue is open in two groups" : "";
}

// Returns false if the other group keeps its copy.
bool drop_other_copy(const Flaws& flaws, State& state) {
    const Record& record = state.record();
    if (record.other == no_group) return true;
    drop_copy(flaws, state, state.version);
    return !state.groups[record.other].copies[record.queue].exists;
}

Harm reach_decision(const Flaws& flaws, State& state, Decision wanted) {
    const Record& record = state.record();
    const Group& owner = state.groups[record.group];
    if (!owner.copies[record.queue].exists && !ensure_queue(flaws, state, state.version).done) {
        return "a queue that was never used cannot be begun";
    }
    const Answer sealed = seal_queue(flaws, state, state.version);
    if (!sealed.harm.empty()) return sealed.harm;
    if (!sealed.done && !owner.session.misses_results()) return "a queue cannot be closed";
    // A flaw can strike the other group out of the record while the move is under way.
    const Decision decision = sealed.done && record.other != no_group ? wanted : Decision::stayed;
    if (decision == Decision::moved) {
        // The mover waits until the time of the new group has reached that of the old one.
        if (owner.session.expired) state.groups[record.other].session.expired = true;
        const Answer adopted = adopt_queue(flaws, state, state.version);
        if (!adopted.harm.empty()) return adopted.harm;
        if (!adopted.done) return "a healthy group refuses the queue";
    }
    decide_move(state, decision);
    return {};
}

Harm open_queue(const Flaws& flaws, State& state) {
    if (!ensure_queue(flaws, state, state.version).done) return "a queue can never be opened again";
    const Record& record = state.record();
    const Copy& copy = state.groups[record.group].copies[record.queue];
    const bool whole = copy.is_open() && copy.contents == state.due_contents(record.queue);
    return whole ? "" : "a queue opens without what was done to it";
}

}  // namespace

Harm check_copies(const State& state) {
    for (Incarnation queue = 0; queue < incarnation_count; ++queue) {
        if (const Harm harm = check_copies_of(state, queue); !harm.empty()) return harm;
    }
    return {};
}

Harm check_ending(const Flaws& flaws, State state, Decision wanted) {
    if (state.record().life == Life::none) return {};
    if (state.record().life == Life::deleting) {
        drop_queue(state, state.version);
        return drop_other_copy(flaws, state) ? "" : "a deleted queue's copy cannot be dropped";
    }
    if (state.record().move != 0) {
        if (const Harm harm = reach_decision(flaws, state, wanted); !harm.empty()) return harm;
    }
    if (const Harm harm = open_queue(flaws, state); !harm.empty()) return harm;
    if (state.record().other == no_group) return {};
    if (!drop_other_copy(flaws, state)) return "a copy cannot be dropped";
    forget_copy(state);
    return open_queue(flaws, state);
}

}  // namespace quern::models::queue_move
