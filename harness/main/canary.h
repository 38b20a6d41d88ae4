// Shows that a campaign can find bugs: it would be worth nothing if it missed a known one. Nodes with a planted bug,
// which are in the program beside this one, run under the same harness. One of these runs must fail, or the campaign
// is void.
#pragma once

#include <cstdint>
#include <string>

namespace quern::harness {

struct Canary {
    bool failed = false;  // as it has to
    std::string words;    // what it showed, or why the campaign is void
};

// Returns why the program with planted bugs cannot be started; empty if it can.
std::string why_canary_cannot_run();

// Runs the canary. `first_seed` decides which bug is planted, and the canary's own seeds.
Canary run_canary(uint64_t first_seed);

}  // namespace quern::harness
