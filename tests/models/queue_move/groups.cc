// What may arrive at a group: commands made from a record of any age, and the requests of a client.
#include "tests/models/queue_move/expansion.h"

namespace quern::models::queue_move {

namespace {

State& add_message(const Expansion& expansion, Kind kind, Version as_of) {
    return expansion.add({.kind = kind, .record = expansion.state.records[as_of], .as_of = as_of});
}

void add_ensure_queue(const Expansion& expansion, Version as_of) {
    const Record& seen = expansion.state.records[as_of];
    State& next = add_message(expansion, Kind::ensure_queue, as_of);
    if (!ensure_queue(expansion.flaws, next, as_of).done) return;
    if (seen == next.record() && seen.move == 0 && seen.other != no_group) next.told.insert(seen.home);
}

void add_seal_queue(const Expansion& expansion, Version as_of) {
    const Answer answer = seal_queue(expansion.flaws, add_message(expansion, Kind::seal_queue, as_of), as_of);
    expansion.note_of_last_step(answer.harm);
    if (!answer.done) expansion.successors.pop_back();
}

void add_adopt_queue(const Expansion& expansion, Version as_of) {
    const State& state = expansion.state;
    const Record& seen = state.records[as_of];
    if (seen.other == no_group || !state.images[state.image_index(seen.move)].exists) return;
    State& next = add_message(expansion, Kind::adopt_queue, as_of);
    const Answer answer = adopt_queue(expansion.flaws, next, as_of);
    expansion.note_of_last_step(answer.harm);
    if (answer.done && state.record().move == seen.move) next.adopted.insert(seen.move);
}

void add_commands_by_record(const Expansion& expansion, Version as_of) {
    const Record& seen = expansion.state.records[as_of];
    if (seen.life == Life::active) add_ensure_queue(expansion, as_of);
    if (seen.move != 0) {
        add_seal_queue(expansion, as_of);
        add_adopt_queue(expansion, as_of);
        if (expansion.bounds.precopies && seen.other != no_group) {
            adopt_precopy(expansion.flaws, add_message(expansion, Kind::adopt_precopy, as_of), as_of);
        }
    } else if (seen.other != no_group) {
        State& next = add_message(expansion, Kind::drop_copy, as_of);
        drop_copy(expansion.flaws, next, as_of);
        if (seen == next.record()) next.copy_dropped.insert(seen.home);
    }
    if (seen.life == Life::deleting) {
        State& next = add_message(expansion, Kind::drop_queue, as_of);
        drop_queue(next, as_of);
        next.dropped.insert(seen.queue);
    }
}

// The steps from the index `first` on must leave all copies as they are.
void check_late_commands(const Expansion& expansion, size_t first) {
    for (size_t index = first; index < expansion.successors.size(); ++index) {
        auto& successor = expansion.successors[index];
        for (GroupId group = 0; group < group_count; ++group) {
            if (successor.state.groups[group].copies == expansion.state.groups[group].copies) continue;
            successor.note("a late message changes a queue after the end of the move");
        }
    }
}

void add_forgetting(const Expansion& expansion, GroupId group) {
    const Session& before = expansion.state.groups[group].session;
    if (!before.results.empty()) {
        Session& session = expansion.add({.kind = Kind::forget_session, .group = group}).groups[group].session;
        while (!(session.results - RequestSet::below(session.forgotten_below)).empty()) ++session.forgotten_below;
        session.results = {};
    }
    if (before.expired) return;
    expansion.add({.kind = Kind::expire_tokens, .group = group}).groups[group].session.expired = true;
}

}  // namespace

void add_group_commands(const Expansion& expansion) {
    const State& state = expansion.state;
    const Record& present = state.record();
    for (Version as_of = 1; as_of <= state.version; ++as_of) {
        const Record& seen = state.records[as_of];
        if (seen.life == Life::none) continue;
        // Whoever saw the same record later can do as much.
        if (as_of < state.version && state.records[as_of + 1] == seen) continue;
        const size_t first = expansion.successors.size();
        add_commands_by_record(expansion, as_of);
        const bool late = seen.queue != present.queue || seen.home != present.home;
        if (late && present.is_at_rest() && !expansion.flaws.late_seal_may_close) check_late_commands(expansion, first);
    }
}

// A request may arrive at any group, at any time, and again.
void add_session_steps(const Expansion& expansion) {
    const State& state = expansion.state;
    for (GroupId group = 0; group < group_count; ++group) {
        for (Request request = 0; request < expansion.bounds.requests; ++request) {
            State& next = expansion.add({.kind = Kind::request, .group = group, .request = request});
            expansion.note_of_last_step(apply_request(expansion.flaws, next, {.group = group, .request = request}));
        }
        // Any later request of the session says that the result of the first one has come.
        if (state.applied.contains(0) && state.groups[group].session.acknowledged_below == 0) {
            Session& session = expansion.add({.kind = Kind::acknowledge, .group = group}).groups[group].session;
            session.acknowledged_below = 1;
            session.drop_acknowledged();
        }
        if (expansion.bounds.forgetting) add_forgetting(expansion, group);
    }
}

}  // namespace quern::models::queue_move
