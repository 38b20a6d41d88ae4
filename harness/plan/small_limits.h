// Makes the limits of a node (node_limits.h) knobs of a plan. The line `limit_applied_per_turn 2` sets one;
// times are in milliseconds. No run is large enough to reach most of the usual values.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "harness/plan/plan_values.h"

namespace quern::harness {

struct NodeLimits;

// Holds a value for each limit, in the order of limit_names(). 0 stands for the usual one.
using LimitValues = std::vector<int64_t>;

std::vector<std::string_view> limit_names();
struct LimitInfo {
    std::string_view name;
    ValueRange range;
    int64_t usual = 0;  // INT64_MAX: it depends on the cluster
};
std::vector<LimitInfo> limit_infos();
// Sets the limits that have a value, and leaves the others as they are.
void set_limits(const LimitValues& values, NodeLimits& limits);
// True if a limit is small that makes busy clients an overload, so that calls may be slow or refused without any fault.
bool throttles(const LimitValues& values);
// Draws a few, half or all of the limits small: once, twice or three times the least that makes sense. Half of the
// seeds leave those alone that throttle, and all do unless `throttling`.
LimitValues draw_small_limits(uint64_t seed, bool throttling = true);

}  // namespace quern::harness
