// What the actions of rules do to calls and workers. The caller is blocked while a fault is applied, so there is no
// window to miss. The functions that take a Call may end it.
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

void apply_fault(RunState& run, Call& call, const consumer::Match& match);
// Drops the call or responds with an error.
void fail_call(RunState& run, Call& call, const consumer::Action& action);

// Gives the call the invocation of an earlier one if it repeats an unmarked call that `attempts=all` has hit.
void recognise_retry(RunState& run, Worker& worker, SqsRequest& request);

// These release the calls that `overlap` holds for this moment.
void notice_redeliveries(RunState& run, const Call& poll);
void notice_point(RunState& run, const Call& point);  // or a call to a dependency

// Lets the held, delayed and deferred calls go on whose time has come, or all of them once the workers are stopped.
// Also sends the signals that are due.
void release_due_calls(RunState& run);
// Ends the hold without continuing the call. The rule is retracted if the hold has not had its effect.
void end_hold(RunState& run, Call& call);

// Ends the fault that keeps a call waiting, because its caller has gone.
void notice_hang_up(RunState& run, Call& call);

// Ends the calls of a worker whose process is gone, and forgets what it was doing.
void forget_process(RunState& run, Worker& worker);

}  // namespace quern::harness::gateway
