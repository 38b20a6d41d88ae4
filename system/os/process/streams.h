// Reads and writes descriptors that may block for any length of time, such as standard input and output, without
// stopping the loop. Each operation has its own thread, because an inherited descriptor must not be made non-blocking:
// other processes share that flag.
//
// An operation cannot be cancelled. If the OsEnv is destroyed first, the callback does not run, and the thread ends
// with its operation or with the process. Errors are io_failed, with the system's text as their detail.
#pragma once

#include <string>

#include "system/os/os_env.h"

namespace quern::os {

// Blocks until there is input, and returns up to 64 KiB of it. Returns no bytes at the end of the input.
Result<std::string> read_some(int descriptor);

// Like read_some(). `done` runs from the loop.
void read_in_background(OsEnv& env, int descriptor, Callback<void(Result<std::string>)> done);

// Writes all of `bytes`. `done` runs from the loop. After an error, some of the bytes may have been written.
void write_in_background(OsEnv& env, int descriptor, std::string bytes, Callback<void(Result<void>)> done);

// Opens /dev/null on each standard descriptor that is closed, so that no socket or file gets its number. Using a
// closed standard input or output still fails. Call this before anything else is opened.
void reserve_standard_descriptors();

}  // namespace quern::os
