// The workloads, and the checks that every acknowledged message is stored and is received exactly once.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "bench/peers/load/backend.h"

namespace peers {

struct Figures {
    double& operator[](const std::string& name) { return numbers[name]; }

    std::map<std::string, double> numbers;
    std::vector<double> max_us_by_second;  // of a steady load, by the second in which a send was due
};

// Throws std::runtime_error if a request or a check fails. `figures` keeps what was measured until then.
void run_workload(const Options& options, Backend& backend, Figures& figures);

}  // namespace peers
