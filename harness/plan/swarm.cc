// Swarm testing: a seed first draws which switches are on, and then the details of those.
#include <algorithm>

#include "harness/plan/plan_draws.h"
#include "harness/plan/plan_faults.h"
#include "harness/plan/plan_load.h"
#include "harness/plan/switch_table.h"

namespace quern::harness {

namespace {

// Any so many consecutive seeds contain every legal pair.
constexpr uint64_t covering_seeds = 600;
// A cluster recovers from a needless election as it does from a fault, so some bugs show only if nothing at all
// disturbs it. Independent draws alone would seldom give such a run.
constexpr int64_t undisturbed_per_cent = 10;
constexpr uint64_t disturbing_switches =
    rebalancing_switches | bits_of(Switch::faults, Switch::queue_moves, Switch::attacks);

uint64_t switches_of_shape(PlanKind kind) {
    switch (kind) {
        case PlanKind::members: return bit_of(Switch::member_changes);
        case PlanKind::moves: return bit_of(Switch::queue_moves);
        case PlanKind::parts: return bits_of(Switch::member_changes, Switch::queue_moves, Switch::hot_queue);
        case PlanKind::features: return feature_switches | protocol_switches | bit_of(Switch::topics);
        case PlanKind::sqs: return sqs_switches;
        case PlanKind::backups: return bit_of(Switch::backups);
        default: return 0;
    }
}

// Seeds at regular intervals take the covering sets in turn.
uint64_t covering_set_of(uint64_t seed) {
    const std::vector<uint64_t>& sets = covering_sets();
    const uint64_t interval = covering_seeds / sets.size();
    return seed % interval == 0 ? sets[seed / interval % sets.size()] : 0;
}

// Adds what a backup has to cope with, and leaves out what only makes a run longer.
uint64_t favour_backups(uint64_t wanted, const PlanDraws& w) {
    using enum Switch;
    for (const Switch which : {fifo, dead_letters, queue_moves, scrubbing, topics}) {
        if (w.chance(2'000 + static_cast<uint64_t>(which), 50)) wanted |= bit_of(which);
    }
    return wanted & ~bits_of(drills, short_retention);
}

uint64_t draw_switches(uint64_t seed, const SwarmOptions& options) {
    const PlanDraws w(seed, Concern::switches);
    uint64_t wanted = 0;
    uint64_t forced = switches_of_shape(options.kind) | covering_set_of(seed);
    for (const Switch which : switches_in(all_switches)) {
        const SwitchInfo& info = info_of(which);
        const int64_t per_cent = which == Switch::attacks ? options.hostile : info.per_cent;
        if (w.chance(static_cast<uint64_t>(which), per_cent)) wanted |= bit_of(which);
        for (const OpKind kind : info.operations) {
            if (options.weights.operations[static_cast<size_t>(kind)] >= SwarmWeights::wanted) forced |= bit_of(which);
        }
    }
    if (w.chance(1'000, undisturbed_per_cent)) wanted &= ~disturbing_switches;
    if (options.kind == PlanKind::backups) wanted = favour_backups(wanted, w);
    if (options.hostile >= 100) forced |= bit_of(Switch::attacks);
    const uint64_t barred = (options.faults ? 0 : bits_of(Switch::faults, Switch::small_disks)) |
                            (options.hostile > 0 ? 0 : bit_of(Switch::attacks));
    return legal_switches(forced & ~barred, wanted & ~barred, seed);
}

RunPlan small_shape_plan(uint64_t seed, const SwarmOptions& options) {
    RunPlan plan;
    plan.seed = seed;
    use_basic_weights(plan);
    plan.think_ms = 100;  // clients are at work most of the time
    if (options.faults) add_moderate_faults(plan, options.weights);
    return plan;
}

}  // namespace

RunPlan swarm_plan(uint64_t seed, const SwarmOptions& options) {
    if (options.kind == PlanKind::small) return small_shape_plan(seed, options);
    const uint64_t switches = draw_switches(seed, options);
    const bool faults = is_on(switches, Switch::faults);
    const PlanDraws w(seed, Concern::extras);
    RunPlan plan = make_plan(seed, false, options.weights);
    plan.probes = plan.barrier = 1;
    plan.whole_list = w.one_of(30, {0, 1});
    plan.chaos_ms = w.one_of(31, {5'000, 7'000, 10'000, 10'000, 10'000, 14'000, 20'000, 25'000});
    if (!faults) plan.chaos_ms = std::min<int64_t>(plan.chaos_ms, 10'000);
    if (options.kind == PlanKind::backups) plan.snapshot_entries = w.one_of(32, {20, 100, 100, 500});
    turn_on(plan, switches);
    steer_weights(plan, options.weights, basic_kind_count, op_kind_count);
    if (faults) add_swarm_faults(plan, options.weights);
    if (faults && options.kind == PlanKind::members) add_disk_swap(plan);
    return plan;
}

}  // namespace quern::harness
