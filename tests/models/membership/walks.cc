#include "tests/models/membership/walks.h"

namespace quern::models::membership {

namespace {

constexpr size_t walk_steps_max = 150;
constexpr uint64_t kinds_max = 32;
// Elections and restarts are so many times rarer than other steps, or they would use up their bounds at once.
constexpr uint64_t fault_rarity = 12;

}  // namespace

Walker::Walker(const Setup& setup, const WalkPlan& plan, EndingJudge& endings)
    : setup_(setup), plan_(plan), endings_(endings), random_(plan.seed * 0x9e3779b97f4a7c15 + 1) {}

Finding Walker::run() {
    for (uint64_t count = 0; count < plan_.walk_count && finding_.harm.empty(); ++count) {
        walk();
        finding_.step_count += steps_.size();
        finding_.state_count += steps_.size() + 1;
    }
    if (finding_.harm.empty()) return finding_;
    for (const Step& step : steps_) finding_.trace.push_back(describe(step));
    return finding_;
}

void Walker::walk() {
    State state = initial_state(setup_.bounds);
    steps_.clear();
    while (steps_.size() < walk_steps_max) {
        if (plan_.ending_every != 0 && !state.record().settled && draw(plan_.ending_every) == 0) {
            finding_.harm = endings_.judge(state);
            if (!finding_.harm.empty()) return;
        }
        successors_.clear();
        expand({.setup = setup_, .state = state, .successors = successors_});
        if (successors_.empty()) break;
        const auto& chosen = choose();
        steps_.push_back(chosen.step);
        state = chosen.state;
        finding_.harm = chosen.harm;
        if (!finding_.harm.empty()) return;
    }
    if (state.record().settled && state.target_count == setup_.bounds.targets.size()) ++arrival_count_;
}

// A step that does harm is always taken. Else the kind is drawn first, so that kinds with many steps do not prevail.
const Successor<State, Step>& Walker::choose() {
    for (const auto& successor : successors_) {
        if (!successor.harm.empty()) return successor;
    }
    const Kind kind = draw_kind();
    std::vector<size_t> choices;
    for (size_t index = 0; index < successors_.size(); ++index) {
        if (successors_[index].step.kind == kind) choices.push_back(index);
    }
    return successors_[choices[draw(choices.size())]];
}

Kind Walker::draw_kind() {
    SmallSet<uint32_t> possible;
    for (const auto& successor : successors_) possible.insert(static_cast<int>(successor.step.kind));
    while (true) {
        const auto number = static_cast<int>(draw(kinds_max));
        if (!possible.contains(number)) continue;
        const auto kind = static_cast<Kind>(number);
        const bool rare = (kind == Kind::stand || kind == Kind::restart) && possible.size() > 1;
        if (!rare || draw(fault_rarity) == 0) return kind;
    }
}

// This is xorshift64 (Marsaglia, "Xorshift RNGs", 2003).
uint64_t Walker::draw(uint64_t end) {
    random_ ^= random_ << 13;
    random_ ^= random_ >> 7;
    random_ ^= random_ << 17;
    return (random_ >> 11) % end;
}

}  // namespace quern::models::membership
