// Checks the replicas of the catalogue at the end of a run.
#pragma once

#include <vector>

#include "harness/testbed/test_bed.h"

namespace quern::harness {

// R14: checks that a snapshot of each machine's catalogue gives the same catalogue back, and that a watcher who is up to
// date may stay so.
void check_catalogues(TestBed& bed, const std::vector<sim::Machine*>& storage);

}  // namespace quern::harness
