// Checks the background scrub in runs that have one.
#pragma once

#include "harness/testbed/fault_injector.h"
#include "harness/testbed/supervisor.h"

namespace quern::harness {

class Administrator;

// R22: the scrub has reported no damage on a disk that no fault has damaged.
void check_scrub_is_silent(TestBed& bed, const FaultInjector& faults);
// R21: damages a log entry, a stored body, a snapshot or the superblock of a running node. The node must repair it
// although no client reads anything. This leaves a message and a damaged disk behind, so it comes last in a run.
void check_scrub_repairs(TestBed& bed, FaultInjector& faults, Supervisor& supervisor, Administrator& administrator);

}  // namespace quern::harness
