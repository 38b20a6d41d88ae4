// Measures how much a node computes in one turn of its loop. Real time would differ from run to run, so the compiler
// counts steps: for `quern-sim-planted`, the product's files that hold planted bugs are built with a call before each
// basic block. In all other programs the count stays zero.
#pragma once

#include <cstdint>

namespace quern::harness {

// Counts the steps since somebody last set it to zero.
extern uint64_t turn_steps;
constexpr uint64_t turn_steps_max = 4'000'000;  // some 10 ms

// Marks a place at which a real node looks at its clock, and ends a turn that has taken long. A simulated
// clock stands still during a turn.
inline void turn_may_end() {
    if (turn_steps >= turn_steps_max / 4 && turn_steps <= turn_steps_max) turn_steps = 0;
}

}  // namespace quern::harness
