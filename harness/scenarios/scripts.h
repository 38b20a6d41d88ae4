// The scenarios that run step by step, on queues and users of their own. Each has a switch in the plan.
#pragma once

#include "harness/testbed/script.h"

namespace quern::harness {

// Puts more poison messages before a good one than a receive passes over. A receive must find the good one, and the
// others must move (L11).
void try_poison_messages(const Script& script);

// Sets each kind of redrive allow policy, over SQS if the plan has it. The policy must read back over both protocols
// (Q33), and decide which queues may name the queue and whether dead letters move (Q32).
void try_allowed_sources(const Script& script);

// Generates users of two accounts, grants and policies. Native and SQS clients must be refused exactly when the model
// says so (Q19), a refusal must change nothing (Q13), and a late retry must not change a permission again (Q10).
void try_policies(const Script& script);

// SQS clients of three regions make random calls on one queue name. Each must see only its region's queue (Q35).
void try_regions(const Script& script);

// Creates a queue with a minimum of partitions, which must appear in different groups (L34). While one of those groups
// has no leader, sends and receives must go on. Afterwards that partition must get sends again (L35), and each message
// must be stored once (Q27).
void try_partitions_ahead(const Script& script);

}  // namespace quern::harness
