// `quern-sim lambda-worker`: Lambda's SQS event source with one execution environment. To `quern-sim test` it is an
// ordinary worker, so every fault applies to it.
//
// It repeats: start the runtime if necessary → receive → invoke → delete what succeeded. After SIGTERM it finishes the
// present batch and exits.
#pragma once

#include "harness/lambda/settings.h"

namespace quern::harness::lambda {

// Takes the whole command line, and returns the exit status.
int run_event_source(const Words& arguments);

}  // namespace quern::harness::lambda
