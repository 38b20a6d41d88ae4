// Ends a process whose run is stuck inside one event. The run cannot count such a hang, as it counts others
// (harness/testbed/run_clock.h), so this measures CPU time. It changes nothing in a run that makes progress.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/history/verdict.h"

namespace quern::harness {

constexpr int exit_hung = 1;
constexpr int exit_cut_off = 4;

struct WatchdogOptions {
    int descriptor = 2;        // gets the violation, before the process exits with exit_hung
    int64_t event_ms_max = 0;  // of CPU time; 0: far more than any event of this build takes
    // After this time, by wall_ns(), the process exits with exit_cut_off as soon as its run shows progress. A run that
    // shows none is left to fail.
    int64_t deadline_ns = INT64_MAX;
};

// Starts watching the calling process. A forked child is not watched until it calls this too.
void start_watchdog(const WatchdogOptions& options = {});

// Returns the violation in the output of a process that its watchdog ended.
std::optional<Violation> hang_in(const std::string& output);

}  // namespace quern::harness
