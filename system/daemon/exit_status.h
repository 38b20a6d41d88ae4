// The exit statuses of quernd. They tell a service manager, or the parent of a child, whether to start it again. Pure.
#pragma once

#include "system/base/error.h"
#include "system/os/process/child_process.h"

namespace quern::daemon {

constexpr int status_failed = 1;
constexpr int status_usage = 2;     // the command line or the configuration is wrong
constexpr int status_removed = 3;   // its node was removed from the cluster
constexpr int status_hopeless = 4;  // of a child: it would fail again in the same way

enum class Phase : uint8_t { starting, running };

// Returns the status with which a child ends after this error. A node without a parent ends with status_failed
// in place of status_hopeless.
int status_after(const Error& error, Phase phase);
// True if a child that nobody has asked to stop should be started again.
bool is_worth_a_restart(os::ChildExit how);
// True if a child that was asked to stop has done so without a failure.
bool is_orderly_stop(os::ChildExit how);

}  // namespace quern::daemon
