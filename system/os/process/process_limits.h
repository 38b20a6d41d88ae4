// Limits that the operating system puts on this process.
#pragma once

#include <cstdint>

#include "system/base/result.h"

namespace quern::os {

// Raises the soft limit of open descriptors to the hard one; returns the limit that holds now. A server calls it at its
// start: each connection and each open file takes a descriptor, and a segment of the log takes two.
Result<uint64_t> raise_descriptor_limit();

// Makes sure that no crash leaves a core file, which would hold the process's secrets, whatever program takes core
// files on this machine. It also keeps other processes of the same user from reading this one's memory (debuggers need
// root).
Result<void> forbid_core_files();

// True if so many descriptors are open that new connections have to wait: the last quarter is kept for files, without
// which a node cannot write its log. `open` is any open descriptor.
bool descriptors_scarce(int open);

// Keeps a descriptor from programs that this process starts. Asio opens sockets without asking for that.
void close_on_exec(int descriptor);

}  // namespace quern::os
