// Damage that strikes a chosen message, wherever a disk keeps it.
#pragma once

#include <string_view>

#include "sim/world/machine.h"

namespace quern::harness {

// Changes one bit in each durable copy of `part` on this disk. Returns how many there were.
size_t rot_copies(sim::Machine& machine, std::string_view part);

}  // namespace quern::harness
