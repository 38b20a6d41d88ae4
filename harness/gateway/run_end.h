// Decides when a run is over: the topics and queues are drained and the workers idle, or they have stopped making
// progress. Where a slow consumer cannot be told from a faulty one, the run is inconclusive.
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

// Updates the run's view of the queues and topics, and notes the messages that have left them.
void observe_queues(RunState& run);

// True if messages are waiting in a queue that a worker might poll once its present long poll has ended.
bool has_neglected_queue(const RunState& run);

// Sets `finished`, and the result's status if the run has not ended well.
void judge_progress(RunState& run);

}  // namespace quern::harness::gateway
