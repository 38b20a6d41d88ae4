// Tests of dead letters that the workload is too small for.
#pragma once

#include "harness/testbed/administrator.h"

namespace quern::harness {

// Runs the trial of the queue state machine (state_trial.h) in some plans with dead letters.
void maybe_run_state_trial(TestBed& bed);

// In some plans with dead letters, puts more poison messages before a good one than a receive passes over. A receive
// must find the good one, and the others must move (L11). It uses queues of its own, in a healed cluster.
void maybe_send_many_poison_messages(TestBed& bed, Supervisor& supervisor, Administrator& administrator);

}  // namespace quern::harness
