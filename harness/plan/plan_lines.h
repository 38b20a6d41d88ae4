// Reads the lines of a plan that have NAME=VALUE parameters: faults, aims, attacks and operations. Each function takes
// the words behind the line's keyword, checks every name and range, and converts units. Errors are invalid_argument.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/plan/run_plan.h"

namespace quern::harness {

using PlanWords = std::vector<std::string>;

// A simulated clock cannot drift by half of its rate, and overlapping drifts add up.
constexpr int64_t drift_ppb_sum_max = 490'000'000;

// The first word is the line's number, and the second its kind.
Result<sim::Fault> parse_fault_line(const PlanWords& words);
Result<Aim> parse_aim_line(const PlanWords& words);
Result<hostile::Attack> parse_attack_line(const PlanWords& words);

Result<PlannedOperation> parse_operation_line(const PlanWords& words);

struct LineParameter {
    std::string_view name;
    ValueRange range{};                  // of a number
    std::vector<std::string> choices{};  // of a name
};
// Returns the parameters that only some kinds of faults have.
std::vector<LineParameter> parameters_of(sim::FaultKind kind);

}  // namespace quern::harness
