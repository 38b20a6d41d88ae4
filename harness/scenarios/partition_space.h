// Decides whether the planner has anywhere to put another partition of a queue (L34).
#pragma once

#include <string>
#include <vector>

#include "harness/testbed/test_bed.h"

namespace quern::harness {

// New partitions avoid the groups of a node that is short of disk space, and a node outside the healed core may stay so.
// True if some groups have no partition of the queue yet, and each of those has such a node.
bool unused_groups_lack_space(TestBed& bed, const std::vector<sim::Machine*>& core, const std::string& queue);

}  // namespace quern::harness
