// What a pong says of cluster time (replica/peers/time_correction.h).
#pragma once

#include "system/base/time.h"

namespace quern::wire {

struct TimeReport {
    ClusterTime time_of_day{};  // on which clocks have agreed; 0: they never have, or it is an earlier release
    int64_t lead_ms = 0;        // of cluster time
    ClusterTime jumped_after{};
};

}  // namespace quern::wire
