// Measures how fast a cluster creates queues. They stay, so that what they cost when idle can be measured from outside.
#pragma once

#include "system/cli/bench_run.h"

namespace quern::cli {

// Ends at the first request that fails, and returns its error.
Result<int> run_queue_bench(Session& session, const BenchOptions& options, const GlobalOptions& global);

}  // namespace quern::cli
