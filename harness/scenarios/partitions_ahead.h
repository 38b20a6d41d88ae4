// Tests a queue whose partitions are created ahead of any load, and of which one then loses its majority.
#pragma once

#include "harness/testbed/administrator.h"

namespace quern::harness {

// In some plans with partitions, creates a queue with a minimum of them, which must appear in different groups (L34).
// While one of those groups has no leader, sends and receives must go on. Afterwards that partition must get sends
// again (L35), and each message must be stored once (Q27). It uses a queue of its own, in a healed cluster.
void maybe_try_partitions_ahead(TestBed& bed, Supervisor& supervisor, Administrator& administrator);

}  // namespace quern::harness
