// Chooses the core of a run: the machines that heal after the faults, and by which it is judged. The others stay as
// broken as they are.
#pragma once

#include <vector>

#include "harness/testbed/fault_injector.h"

namespace quern::harness {

// Returns at least a majority of every group's replicas, all of them sound, and at least one balancer. In every other
// run that damaged a disk its machine is there as well: it has to be repaired (L6).
std::vector<sim::Machine*> choose_core(TestBed& bed, const FaultInjector& faults);

// Returns the storage machines of `core`, without those whose nodes refuse to run because of what happened to their
// disks.
std::vector<sim::Machine*> storage_of(const std::vector<sim::Machine*>& core, TestBed& bed,
                                      const FaultInjector& faults);

}  // namespace quern::harness
