// Measures how much a node computes in one turn of its loop. Real time would differ from run to run, so the compiler
// counts steps: for `quern-sim-planted`, the product's files that hold planted bugs are built with a call before each
// basic block. In all other programs the count stays zero.
#pragma once

#include <cstdint>

namespace quern::harness {

// Counts the steps since somebody last set it to zero.
extern uint64_t turn_steps;

}  // namespace quern::harness
