// Moves a group in two ways that random faults hardly ever bring about: its leader removes itself and loses office
// (L38), and a newcomer is copied a message that is damaged everywhere (R25).
#pragma once

#include "harness/testbed/script.h"

namespace quern::harness {

// Needs a healed cluster with a spare node, and leaves it damaged.
void try_staged_moves(const Script& script);

}  // namespace quern::harness
