// Tests the redrive allow policy, which says whose dead letters a queue takes. Histories do not hold it.
#pragma once

#include "harness/testbed/administrator.h"

namespace quern::harness {

// In some plans with dead letters, sets each kind of policy, over SQS if the plan has it. The policy must read back over
// both protocols (Q33), and decide which queues may name the queue and whether dead letters move (Q32). It uses queues of
// its own, in a healed cluster.
void maybe_try_allowed_sources(TestBed& bed, Supervisor& supervisor, Administrator& administrator, ClusterId cluster);

}  // namespace quern::harness
