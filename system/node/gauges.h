// The metrics that are computed when somebody asks for them.
#pragma once

#include "system/base/telemetry/metrics.h"

namespace quern::node {

class Node;

// Which series `groups` has. One release had the total and another the roles, so a sum over both counts twice.
enum class GroupSeries : uint8_t { both, total, by_role };

// `metrics` are a copy of the node's. Takes time in proportion to nodes and groups, but not to queues.
void add_gauges(Node& node, WallTime now, GroupSeries groups, Metrics& metrics);

}  // namespace quern::node
