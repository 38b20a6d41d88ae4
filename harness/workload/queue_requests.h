// Builds the requests that manage a queue: its life, attributes, tags, permissions and redrives, and listings.
#pragma once

#include "harness/plan/run_plan.h"
#include "system/wire/client_messages.h"

namespace quern::harness {

// Fills in the arguments of the operation and of its request. Returns false for a kind that has no such request.
bool build_queue_request(const RunPlan& plan, const PlannedOperation& planned, Operation& op, wire::Request& request);

// Returns the policy of a queue as histories hold it.
QueuePolicy queue_policy(std::string_view name, const QueueAttributes& attributes,
                         const metadata::QueuePolicies& policies);

}  // namespace quern::harness
