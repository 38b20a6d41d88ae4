// A saved plan is one run, so it has no rate of delays. It may have none but a late recovery that it states.
#pragma once

#include <algorithm>

#include "harness/run/runner.h"

namespace quern::harness {

inline bool has_unexpected_delay(const RunPlan& plan, const RunResult& result) {
    const auto has = [&](const char* name) { return result.tallies.contains(name) && result.tallies.at(name) > 0; };
    const auto is_late = [](const std::string& event) { return event.starts_with("run late"); };
    return has("calls.slow") || (has("recoveries.late") && std::ranges::none_of(plan.reaches, is_late));
}

}  // namespace quern::harness
