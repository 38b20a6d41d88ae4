#include "harness/scenarios/scripts.h"

#include "harness/audit/turn_steps.h"
#include "harness/plan/concerns.h"
#include "harness/scenarios/state_trial.h"
#include "harness/testbed/judging.h"

namespace quern::harness {

void run_scripts(ScriptPhase phase, const Script& script) {
    TestBed& bed = script.bed();
    const RunPlan& plan = bed.plan();
    // A plan that lacks the setting leaves the choice to its seed.
    const auto is_chosen = [](int64_t setting, bool by_seed) { return setting < 0 ? by_seed : setting != 0; };
    const bool dead_letters = plan.dead_letters != 0;
    const uint64_t trial_seed = draw(plan.seed, Concern::features, 0, 0);
    if (phase == ScriptPhase::before_faults && is_chosen(plan.state_trial, dead_letters && trial_seed % 8 == 0)) {
        constexpr size_t steps = 1500;
        run_state_trial(trial_seed, steps, bed.verdict());
        turn_steps = 0;  // no node has taken these
    }
    if (!has_usual_limits(plan)) return;
    const bool remembers_calls = plan.sessions_max == 0;
    if (phase == ScriptPhase::before_drain) {
        if (is_chosen(plan.poison_messages, dead_letters && plan.seed % 8 == 0)) try_poison_messages(script);
        if (!remembers_calls) return;
        if (is_chosen(plan.allowed_sources, dead_letters && plan.seed % 4 == 1)) try_allowed_sources(script);
        if (is_chosen(plan.policies, plan.seed % 4 == 3)) try_policies(script);
    }
    // It cuts a group off. New partitions wait for groups that have a leader and free space.
    if (phase == ScriptPhase::after_clients && remembers_calls && plan.disk_mib >= RunPlan{}.disk_mib &&
        bed.verdict().good() && is_chosen(plan.partitions_ahead, plan.partitions != 0 && plan.seed % 2 == 1))
        try_partitions_ahead(script);
}

}  // namespace quern::harness
