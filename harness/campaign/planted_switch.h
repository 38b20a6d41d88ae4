// Sets which planted bug the nodes of this process have. Only the program `quern-sim-planted` has any.
#pragma once

#include "system/base/planted/planted_bug_table.h"

namespace quern::harness {

// Returns whether this program was built with planted bugs.
bool planted_bugs_built();
// Activates a planted bug; `none` deactivates all. For any other bug planted_bugs_built() must hold.
void plant(PlantedBug bug);

}  // namespace quern::harness
