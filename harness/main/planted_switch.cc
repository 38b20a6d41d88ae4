// Unlike the rest of the harness, this file is compiled once for each of the two programs.
#include "harness/campaign/planted_switch.h"

#include "system/base/assert.h"
#include "system/base/planted/planted_bug.h"

namespace quern::harness {

#ifdef QUERN_PLANTED_BUGS

bool planted_bugs_built() { return true; }

void plant(PlantedBug bug) {
    if (bug == PlantedBug::none) active_planted_bugs = {};
    active_planted_bugs.at(static_cast<size_t>(bug)) = true;
}

#else

bool planted_bugs_built() { return false; }

void plant(PlantedBug bug) { QUERN_ASSERT_MSG(bug == PlantedBug::none, "this program was built without planted bugs"); }

#endif

}  // namespace quern::harness
