// Drives the state machines of two groups directly, with drawn commands for every feature of queues, and has their judges
// follow. No cluster is in between, so it reaches in milliseconds what a run seldom does: steps of transfers that come
// very late, and windows of minutes. Each group has a twin that is restored from a snapshot now and then, and must stay
// equal to it.
#pragma once

#include "harness/history/verdict.h"

namespace quern::harness {

// What a trial has come across, so that a test can see that it is not idle.
struct TrialCounts {
    uint64_t duplicates = 0;
    uint64_t dead_letters_moved = 0;
    uint64_t redriven = 0;
    uint64_t late_steps = 0;
};

TrialCounts run_state_trial(uint64_t seed, size_t steps, Verdict& verdict);

}  // namespace quern::harness
