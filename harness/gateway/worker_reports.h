// What a worker that is part of quern-sim, such as the Lambda event source, tells the gateway beyond its SQS calls.
// Each is a POST to $QUERN_SIM_URL/report/VERB, to which no rule applies:
//
//   busy   It is still working, so the work limit starts again.
//   done   It will not settle the messages that it still holds, so time may be skipped at once.
//   single Every later batch of this run is to have one message.
//   note   The body is a line for the timeline. Each ?message=ID in it is replaced by the message's name.
//   abort  The body says why it cannot work. That is a setup error, unless a worker has polled before.
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

// Returns false if the request is not a report. Otherwise it has responded.
bool take_worker_report(RunState& run, ConnectionId connection, const http::Request& request);

}  // namespace quern::harness::gateway
