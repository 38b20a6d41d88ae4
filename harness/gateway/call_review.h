// Says what the workers' SQS calls alone reveal about polling, leases, heartbeats and dead letters.
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

// Adds warnings. A run without faults is inconclusive if it has dead-lettered all its messages and nothing checks it.
void review_calls(const RunState& run, consumer::RunResult& result);

}  // namespace quern::harness::gateway
