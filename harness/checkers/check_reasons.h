// Checks that each error and each delay has a cause. Unlike the other checkers it has to know what happened to the
// cluster, so it applies to simulated runs only.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "harness/history/disturbances.h"
#include "harness/history/history.h"
#include "harness/history/verdict.h"

namespace quern::harness {

// How long a call that nothing disturbs may take beyond its wait.
struct LatencyBounds {
    int64_t call_ms_max = 1'000;
    int64_t dead_letters_ms = 0;  // in addition for a receive, which may wait until its dead letters have moved
    int64_t short_timeout_ms = INT64_MAX;  // the clients' timeout, if a call may use it up within `call_ms_max`
    int64_t short_attempt_ms = INT64_MAX;  // the same for a balancer's attempt at a group
};

// Q21: a call of a well-behaved client fails only for a real cause. L2: unless it is disturbed, it ends soon after its
// wait. Returns the tallies "calls", "calls.strict" and "calls.excused.REASON".
std::map<std::string, uint64_t> check_reasons(const History& history, const Disturbances& disturbances,
                                              LatencyBounds bounds, Verdict& verdict);

// True for the errors that Excuse::delay explains.
bool comes_of_faults(ErrorCode code);

}  // namespace quern::harness
