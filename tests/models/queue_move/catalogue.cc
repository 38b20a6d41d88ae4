// The commands that the catalogue may take next, each under its guard.
#include "tests/models/queue_move/expansion.h"

namespace quern::models::queue_move {

namespace {

State& add_command(const Expansion& expansion, Kind kind, GroupId group = 0) {
    const State& state = expansion.state;
    return expansion.add({.kind = kind, .group = group, .record = state.record(), .as_of = state.version});
}

// Groups are alike, so the first queue is created in the first one.
void add_creations(const Expansion& expansion) {
    const State& state = expansion.state;
    if (state.record().life != Life::none || state.created_at[1] != 0) return;
    const Incarnation queue = state.created_at[0] != 0;
    for (GroupId group = 0; group < (queue == 0 ? 1 : group_count); ++group) {
        Record made = {.life = Life::active, .queue = queue, .group = group};
        State& next = expansion.add({.kind = Kind::create_queue, .record = made, .as_of = state.version});
        made.home = next.created_at[queue] = ++next.version;
        next.records[next.version] = made;
    }
}

// The two groups that the first queue has not been in are alike, so its first move goes to one of them.
void add_moves(const Expansion& expansion) {
    const State& state = expansion.state;
    if (!state.record().is_at_rest() || state.move_count >= expansion.bounds.moves) return;
    const bool first = state.move_count == 0 && state.record().queue == 0;
    for (GroupId group = 0; group < (first ? 2 : group_count); ++group) {
        if (group == state.record().group) continue;
        State& next = add_command(expansion, Kind::move_queue, group);
        Record& record = change_record(next);
        record.other = group;
        record.move = next.version;
        ++next.move_count;
    }
}

void add_decisions(const Expansion& expansion) {
    const State& state = expansion.state;
    const Record& record = state.record();
    if (record.life != Life::active) return;
    if (record.move == 0) {
        if (expansion.flaws.both_decisions_win && record.other != no_group && record.home == state.version) {
            decide_move(add_command(expansion, Kind::decide_again), Decision::moved);
        }
        return;
    }
    if (state.adopted.contains(record.move) && record.other != no_group) {
        decide_move(add_command(expansion, Kind::decide_moved), Decision::moved);
    }
    if (state.groups[record.group].copies[record.queue].exists || expansion.flaws.stayed_unheard) {
        decide_move(add_command(expansion, Kind::decide_stayed), Decision::stayed);
    }
}

// A deletion decides a move that is under way as stayed.
void add_deletion(const Expansion& expansion) {
    const State& state = expansion.state;
    if (state.record().life != Life::active || state.record().queue >= expansion.bounds.deletions) return;
    State& next = add_command(expansion, Kind::delete_queue);
    Record& record = change_record(next);
    record.life = Life::deleting;
    if (record.move != 0 && !expansion.flaws.deletion_keeps_home) record.home = next.version;
    record.move = 0;
    next.adopted = next.told = next.copy_dropped = {};
}

void add_forget_copy(const Expansion& expansion) {
    const State& state = expansion.state;
    const Flaws& flaws = expansion.flaws;
    const Record& record = state.record();
    if (record.other == no_group) return;
    const bool owner_knows = record.life == Life::deleting || state.told.contains(record.home) || flaws.owner_not_told;
    if (record.move == 0 && state.copy_dropped.contains(record.home) && owner_knows) {
        State& next = add_command(expansion, Kind::forget_copy);
        forget_copy(next);
        if (flaws.forget_by_group) next.forget_said[record.queue].insert(record.other);
    }
    if (state.forget_said[record.queue].contains(record.other)) {
        forget_copy(add_command(expansion, Kind::forget_copy_of_group_again));
    }
    if (flaws.forget_while_moving && record.move != 0 && record.home != state.created_at[record.queue]) {
        forget_copy(add_command(expansion, Kind::forget_copy_of_home_again));
    }
}

void add_forget_queue(const Expansion& expansion) {
    const Record& record = expansion.state.record();
    if (record.life != Life::deleting || !expansion.state.dropped.contains(record.queue)) return;
    if (record.other != no_group && !expansion.flaws.forgets_early) return;
    change_record(add_command(expansion, Kind::forget_queue)) = {};
}

void add_drops_of_other_queues(const Expansion& expansion) {
    if (expansion.state.other_drop_count >= expansion.bounds.other_drops) return;
    for (GroupId group = 0; group < group_count; ++group) {
        State& next = add_command(expansion, Kind::drop_another_queue, group);
        change_record(next);
        next.groups[group].floor = next.version;
        ++next.other_drop_count;
    }
}

void add_edit(const Expansion& expansion) {
    const State& state = expansion.state;
    if (state.record().life != Life::active || state.edit_count >= expansion.bounds.edits) return;
    State& next = add_command(expansion, Kind::set_attributes);
    ++change_record(next).edit_count;
    ++next.edit_count;
}

}  // namespace

void add_catalogue_steps(const Expansion& expansion) {
    if (!has_version_left(expansion.state)) return;
    add_creations(expansion);
    add_moves(expansion);
    add_decisions(expansion);
    add_deletion(expansion);
    add_forget_copy(expansion);
    add_forget_queue(expansion);
    add_drops_of_other_queues(expansion);
    add_edit(expansion);
}

}  // namespace quern::models::queue_move
