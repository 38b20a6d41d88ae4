// Bugs planted on purpose, one switch each, that show whether the harness would find them. Only the
// program `quern-sim-planted` is built with QUERN_PLANTED_BUGS; everywhere else PLANTED(x) is the constant
// false, so `quernd` carries no trace of them, and a new one makes nobody compile anything anew. Use in .cc
// files only: an inline function of a header would be compiled both ways into one program.
//
// Adding one: a line in planted_bugs.h, and `if (PLANTED(name))` where it strikes.
#pragma once

#ifdef QUERN_PLANTED_BUGS
#include "system/base/planted/planted_bug_table.h"

namespace quern {

// Set by the harness between runs. A process runs one simulated world at a time.
extern std::array<bool, planted_bugs.size() + 1> active_planted_bugs;

}  // namespace quern

#define PLANTED(name) (::quern::active_planted_bugs[static_cast<size_t>(::quern::PlantedBug::name)])
#else
#define PLANTED(name) false
#endif
