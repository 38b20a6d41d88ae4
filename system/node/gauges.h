// The metrics that are computed when somebody asks for them.
#pragma once

#include "system/base/telemetry/metrics.h"

namespace quern::node {

class Node;

// `metrics` are a copy of the node's. Takes time in proportion to nodes and groups, but not to queues.
void add_gauges(Node& node, WallTime now, Metrics& metrics);

}  // namespace quern::node
