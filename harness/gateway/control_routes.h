// The gateway's routes beside SQS: points, and the control of `quern-sim serve` (docs/clients/testing-consumers.md).
#pragma once

#include "harness/gateway/run_state.h"

namespace quern::harness::gateway {

struct PointPath {
    std::string_view key;  // may be empty
    std::string_view name;
};
// Reads "/worker/KEY/point/NAME" or "/point/NAME". The result refers to `path`.
std::optional<PointPath> parse_point_path(std::string_view path);

// Serves /rules, /advance and /timeline, and refuses wrong methods for /reset. Returns false for any other path.
bool take_control_request(RunState& run, ConnectionId connection, const http::Request& request);

}  // namespace quern::harness::gateway
