// The commands that change the group's record. Each that was ever said may arrive now, again, or never.
#include "tests/models/membership/expansion.h"

namespace quern::models::membership {

namespace {

bool has_version_left(const State& state) { return state.version + 1 < records_max; }

// Adds a step that gives the record a new version, which is a copy of the last one.
State& add_version(const Expansion& expansion, Step step) {
    step.new_record = static_cast<Version>(expansion.state.version + 1);
    State& next = expansion.add(step);
    next.version = step.new_record;
    next.records[next.version] = expansion.state.record();
    return next;
}

}  // namespace

void add_forget_replica(const Expansion& expansion, NodeId id) {
    const State& state = expansion.state;
    if (state.forget_said[id].empty() || !state.record().held.contains(id) || !has_version_left(state)) return;
    if (expansion.setup.rules.forget_version && !state.forget_said[id].contains(state.version)) return;
    State& next = add_version(expansion, {.kind = Kind::forget, .node = id});
    Record& record = next.records[next.version];
    record.held.erase(id);
    record.leaving.erase(id);
}

void add_settle_group(const Expansion& expansion) {
    const State& state = expansion.state;
    const Rules& rules = expansion.setup.rules;
    if (state.record().settled || !has_version_left(state)) return;
    for (Version said = rules.settle_version ? state.version : first_version; said <= state.version; ++said) {
        if (state.settle_said[said] == 0 || state.records[said].target != state.record().target) continue;
        State& next = add_version(expansion, {.kind = Kind::settle, .by_record = said});
        Record& record = next.records[next.version];
        record.settled = true;
        record.settled_at = state.settle_said[said];
        record.leaving = record.held - record.target;
        if (rules.founders_end) record.founders = record.founders & record.target;
    }
}

void add_set_target(const Expansion& expansion) {
    const State& state = expansion.state;
    const std::vector<NodeSet>& targets = expansion.setup.bounds.targets;
    if (expansion.calm || !has_version_left(state)) return;
    for (size_t index = state.target_count; index < targets.size(); ++index) {
        const NodeSet target = targets[index];
        if (target == state.record().target) continue;
        if (expansion.setup.rules.erased_before_named && !(target & state.record().leaving).empty()) continue;
        State& next = add_version(expansion, {.kind = Kind::set_target, .nodes = target});
        next.target_count = static_cast<uint8_t>(index + 1);
        Record& record = next.records[next.version];
        record.target = target;
        record.held = record.held | target;
        record.leaving = record.leaving - target;
        record.settled = false;
    }
}

}  // namespace quern::models::membership
