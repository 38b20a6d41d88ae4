// Makes the requests that workers send to their dependencies into calls, so that rules apply to them. Such a call exists
// only while its request or its response is held: a worker that waits for its database does not keep the run going.
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

// Gives each worker a port for each dependency, and the variables that name those ports.
Result<void> open_relay(RunState& run, const std::vector<Dependency>& dependencies);

enum class RelayedEnd : uint8_t { passed, refused, cut };
// Erases the call from the run.
void end_relayed_call(RunState& run, Call& call, RelayedEnd end);

}  // namespace quern::harness::gateway
