// The workloads, and the checks that every acknowledged message is stored and is received exactly once.
#pragma once

#include <map>
#include <string>

#include "bench/peers/load/backend.h"

namespace peers {

using Figures = std::map<std::string, double>;

// Throws std::runtime_error if a request or a check fails. `figures` keeps what was measured until then.
void run_workload(const Options& options, Backend& backend, Figures& figures);

}  // namespace peers
