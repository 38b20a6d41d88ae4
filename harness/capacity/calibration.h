// The file that bench/scaling/calibrate.sh writes: the costs, and the real runs that they are to explain.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/capacity/capacity.h"

namespace quern::harness::capacity {

// A run of `quern bench` against three real nodes that shared a core.
struct RealRun {
    std::string name;
    bool fitted = false;  // the prices were fitted to it; the other runs test them
    ThroughputRun same;   // the same run in the simulator
    uint64_t rate = 0;    // messages a second
    Duration p50;
    Duration cpu;  // of all nodes together, for each message
};

struct Calibration {
    Costs costs;
    std::vector<RealRun> runs;
};

// The error names the first field that is missing or wrong.
Result<Calibration> calibration_of(std::string_view json);

}  // namespace quern::harness::capacity
