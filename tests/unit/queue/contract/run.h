// Runs one plan of the contract property, and then drains all queues.
#pragma once

#include <optional>

#include "tests/unit/queue/contract/coverage.h"
#include "tests/unit/queue/contract/plan.h"
#include "tests/unit/queue/contract/violation.h"

namespace quern::queue::contract {

// Returns the first violation. The groups apply the rules of this feature level. If `trace` is not null, all commands
// and replies are appended to it.
std::optional<Violation> run_plan(const Plan& plan, uint32_t level, Coverage& coverage, std::string* trace = nullptr);

}  // namespace quern::queue::contract
