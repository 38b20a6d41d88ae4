// All limits of a node that a plan can set. They change often, so small_limits.h does not include them.
#pragma once

#include "system/base/table_sizes.h"
#include "system/base/tuning.h"

namespace quern::harness {

struct NodeLimits {
    Tuning tuning{};
    TableSizes tables{};
};

}  // namespace quern::harness
