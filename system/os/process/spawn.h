// fork and exec. Private to this room.
#pragma once

#include <sys/types.h>

#include "system/os/process/child_process.h"

namespace quern::os {

// Starts a program and returns its process id, or an error if it could not be executed.
Result<pid_t> spawn(const ChildOptions& options);

}  // namespace quern::os
