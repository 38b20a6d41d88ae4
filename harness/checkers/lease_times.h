// Bounds on the cluster time at which a lease began and ended. A native response states that time. For an SQS response it
// follows from the times of the call, as long as the cluster's clocks are right.
#pragma once

#include "harness/history/check_options.h"
#include "harness/history/history_index.h"

namespace quern::harness {

// Both return ClusterTime::never() if nothing is known.
ClusterTime applied_at_most(const CheckOptions& options, const Operation& op);
ClusterTime taken_at_most(const CheckOptions& options, const OpPart& lease);
// Counts all attempts to change the lease. Returns 0 if nothing is known.
ClusterTime ends_at_least(const HistoryIndex& index, const CheckOptions& options, const MessageStory& story,
                          const OpPart& lease);

}  // namespace quern::harness
