// What quernd is with more than one core: a process without a node, which starts, watches and stops one child for each
// core. A child is quernd again, with the same file and its number (cores.h). The kernel kills it if the parent dies.
//
//   a child:  starting → ready → ended ─┬─ a restart may help → pause → starting
//                                       └─ it cannot (exit_status.h), or all are stopping → gone
//
// The parent is ready when each child has been ready or has ended, and one is ready. It ends when all are gone.
#pragma once

#include "system/daemon/config_file.h"

namespace quern::daemon {

// Runs `count` children to their end, and returns the exit status: 0 if they were asked to stop, and none had failed for
// good or fails now. Fails before any has started if the log cannot be opened or a port is in use.
Result<int> run_parent(const DaemonConfig& config, uint32_t count);

}  // namespace quern::daemon
