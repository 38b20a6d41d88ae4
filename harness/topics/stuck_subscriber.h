// L39: the subscribers of a topic get their messages while one of them is paused, full, or in a group without a leader.
#pragma once

#include "harness/testbed/script.h"

namespace quern::harness {

// For a healed cluster. It deletes what it has created.
void try_stuck_subscriber(const Script& script);

}  // namespace quern::harness
