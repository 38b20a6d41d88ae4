// Draws bugs and builds `quern-sim-drawn`, the simulator with all of them behind switches. The tree itself stays as it
// is: the folder `drawn` of the build gets one changed copy of each room that has a bug (harness/drawn.cmake).
#pragma once

#include "harness/drawn/drawn_bug.h"
#include "system/base/result.h"

namespace quern::harness {

struct DrawOptions {
    size_t count = 0;
    uint64_t seed = 1;
    std::vector<std::string> rooms;  // empty: all that run in the simulator
    uint32_t jobs = 1;
};

// Draws the bugs and builds the program. Bugs that do not compile are left out, and counted on stderr.
// Errors: not_found (this program does not lie in a build folder), invalid_argument, io_failed (the build failed).
Result<void> build_drawn_program(const std::string& build_folder, const DrawOptions& options);

// Returns the bugs of the program that was built last, in the order of their switches, without their changed text. One
// that did not compile has no name.
Result<std::vector<DrawnBug>> built_bugs(const std::string& build_folder);

// Returns the root of the tree from which the folder is built; empty if it is no build folder.
std::string source_folder(const std::string& build_folder);

}  // namespace quern::harness
