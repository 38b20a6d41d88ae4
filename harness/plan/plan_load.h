// How many calls of each kind the clients of a plan make.
#pragma once

#include <array>
#include <cstdint>

#include "harness/plan/run_plan.h"

namespace quern::harness {

using OpWeights = std::array<int64_t, op_kind_count>;

// How often clients make each kind of call if they make it at all, in the order of OpKind.
constexpr OpWeights usual_weights = {300, 300, 250, 60, 2, 30, 30, 4,  2, 4, 4, 3, 16,
                                     0,   5,   10,  14, 7, 14, 10, 14, 6, 9, 6, 70};
static_assert(usual_weights.back() > 0, "each kind of operation needs a weight");
// The first kinds need no switch.
constexpr size_t basic_kind_count = static_cast<size_t>(OpKind::redrive);

inline int64_t& weight_in(RunPlan& plan, OpKind kind) { return plan.weights[static_cast<size_t>(kind)]; }
// Sets the usual weights of the basic kinds.
void use_basic_weights(RunPlan& plan);
// Applies the weights of a steered campaign to the kinds in [first, end).
void steer_weights(RunPlan& plan, const SwarmWeights& towards, size_t first, size_t end);
// Raises the weights of the basic operations through which the plan's features are turned on and observed.
void raise_weights_for_features(RunPlan& plan);

// Estimates the calls of the workload's clients.
int64_t expected_calls(const RunPlan& plan);
// Speeds up a workload that would test too little, and trims one that would take too long to simulate: first its
// length, down to `chaos_ms_min`, then its pace. Sets `calls_max` to what the other workloads of the
// `switches` leave of the budget.
void fit_load_to_budget(RunPlan& plan, uint64_t switches, int64_t chaos_ms_min);
// Returns how long after its start a client has to wait with this call, to keep to the plan's `calls_max`.
Duration earliest_call(const RunPlan& plan, uint32_t ordinal);

}  // namespace quern::harness
