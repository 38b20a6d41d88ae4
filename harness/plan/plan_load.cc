#include "harness/plan/plan_load.h"

#include <algorithm>
#include <utility>

#include "harness/plan/plan_draws.h"
#include "harness/plan/switches.h"

namespace quern::harness {

namespace {

constexpr int64_t plan_calls_min = 400;
constexpr int64_t sparse_calls_max = 700;  // of a plan that mostly waits for time to pass
constexpr int64_t sparse_from_ms = 40'000;
constexpr int64_t think_ms_min = 20;
// The CPU time of a plan's calls. A few plans get more, since large snapshots and long logs need many calls.
constexpr int64_t usual_budget_us = 180'000;
constexpr int64_t large_budget_us = 600'000;
constexpr int64_t large_budget_per_cent = 5;
// What is left for the calls, whatever else a plan has.
constexpr int64_t least_budget_us = 60'000;

// The CPU time of what runs beside the clients or after them. Moves, partitions and membership changes are not charged,
// since they are tested by the clients' calls.
constexpr std::pair<Switch, int64_t> side_costs_us[] = {
    {Switch::attacks, 250'000},        {Switch::drills, 150'000},       {Switch::topics, 130'000},
    {Switch::policies, 50'000},        {Switch::accounts, 40'000},      {Switch::state_trial, 40'000},
    {Switch::library_clients, 30'000}, {Switch::subscriptions, 20'000}, {Switch::tours, 20'000},
};

int64_t side_cost_us(uint64_t switches) {
    int64_t sum_us = 0;
    for (const auto& [which, cost_us] : side_costs_us) sum_us += is_on(switches, which) ? cost_us : 0;
    return sum_us;
}

// The time from one call of a client to its next, apart from the pause: a round trip, and a share of the long polls.
int64_t call_ms(const RunPlan& plan) { return 10 + plan.wait_ms_max / 24; }

// Estimates the CPU time that one call takes to simulate and check. Only the proportions matter.
int64_t call_cost_us(const RunPlan& plan) {
    const int64_t native_us = 100 + 8 * plan.batch_max + plan.body_bytes_max * (6 + plan.batch_max) / 4'000;
    return plan.uses_sqs() ? native_us * 3 / 2 : native_us;
}

void pace_for(RunPlan& plan, int64_t calls) {
    plan.think_ms = std::max(think_ms_min, plan.clients * plan.hands * plan.chaos_ms / calls - call_ms(plan));
}

}  // namespace

void use_basic_weights(RunPlan& plan) { std::copy_n(usual_weights.begin(), basic_kind_count, plan.weights.begin()); }

// An operation that is wanted enough also comes where the seed leaves it out.
void steer_weights(RunPlan& plan, const SwarmWeights& towards, size_t first, size_t end) {
    for (size_t i = first; i < end; ++i) {
        const uint32_t weight = towards.operations[i];
        const int64_t least = weight >= SwarmWeights::wanted && i < basic_kind_count ? usual_weights[i] : 0;
        plan.weights[i] = std::max(plan.weights[i] * weight / SwarmWeights::usual, least);
    }
}

void raise_weights_for_features(RunPlan& plan) {
    const auto at_least = [&plan](OpKind kind, int64_t weight) {
        weight_in(plan, kind) = std::max(weight_in(plan, kind), weight);
    };
    if (plan.dead_letters != 0 || plan.pauses != 0 || plan.partitions != 0 || plan.size_limits != 0) {
        at_least(OpKind::set_attributes, 16);
        at_least(OpKind::create_queue, 8);
    }
    if (plan.partitions != 0) at_least(OpKind::purge, 8);
    if (weight_in(plan, OpKind::add_permission) > 0) at_least(OpKind::status, 30);
}

int64_t expected_calls(const RunPlan& plan) {
    return plan.clients * plan.hands * plan.chaos_ms / (plan.think_ms + call_ms(plan));
}

void fit_load_to_budget(RunPlan& plan, uint64_t switches, int64_t chaos_ms_min) {
    const bool large = PlanDraws(plan.seed, Concern::swarm).chance(40, large_budget_per_cent);
    const int64_t budget_us = large ? large_budget_us : usual_budget_us;
    int64_t calls_max = budget_us / call_cost_us(plan);
    if (plan.chaos_ms >= sparse_from_ms) calls_max = std::min(calls_max, sparse_calls_max);
    // The clients enforce this, since the estimate is many times too low where long polls find messages at once.
    plan.calls_max =
        std::min(calls_max, std::max(budget_us - side_cost_us(switches), least_budget_us) / call_cost_us(plan));
    const int64_t calls_min = std::min(plan_calls_min, calls_max);
    if (expected_calls(plan) < calls_min) {
        // The clients of a hot queue need the other groups to be nearly idle.
        if (plan.hot_queue != 0) return;
        pace_for(plan, calls_min);
        while (plan.hands < 4 && expected_calls(plan) < calls_min / 2) plan.hands *= 2;
        if (expected_calls(plan) < calls_min / 2) plan.wait_ms_max = std::min<int64_t>(plan.wait_ms_max, 1'000);
    } else if (expected_calls(plan) > calls_max) {
        plan.chaos_ms = std::max(chaos_ms_min, plan.chaos_ms * calls_max / expected_calls(plan) / 1'000 * 1'000);
        if (expected_calls(plan) > calls_max) pace_for(plan, calls_max);
    }
}

// Clients that are held back go on at the same times, so that their calls still race.
Duration earliest_call(const RunPlan& plan, uint32_t ordinal) {
    constexpr int64_t burst_every_ms = 1'000;
    if (plan.calls_max == 0) return {};
    const int64_t even_ms = plan.chaos_ms * plan.clients * ordinal / plan.calls_max;
    return Duration::milliseconds(even_ms / burst_every_ms * burst_every_ms);
}

}  // namespace quern::harness
