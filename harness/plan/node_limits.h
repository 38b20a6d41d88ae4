// All limits of a node that a plan can set. They change often, so small_limits.h does not include them.
#pragma once

#include "system/base/table_sizes.h"
#include "system/base/tuning.h"

namespace quern::harness {

// What an operator gives a node; see sim::ClusterShape. INT64_MAX: the plan does not say.
struct NodeResources {
    size_t message_memory_bytes = INT64_MAX;
    size_t client_memory_bytes = INT64_MAX;
    size_t body_read_bytes = INT64_MAX;
    size_t descriptors_max = INT64_MAX;
};

struct NodeLimits {
    Tuning tuning{};
    TableSizes tables{};
    NodeResources resources{};
};

}  // namespace quern::harness
