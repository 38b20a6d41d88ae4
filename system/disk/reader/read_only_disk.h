// A data directory as a Disk that can only be read. It creates no file, not even the lock file, so it also works on a
// read-only file system. Reads block the calling thread; their completions run from the loop.
#pragma once

#include <memory>
#include <string>

#include "system/io/disk.h"
#include "system/io/loop.h"

namespace quern::disk {

// No node can start on the directory while the result lives. already_exists: a node is running on it.
Result<std::unique_ptr<Disk>> open_read_only_disk(Loop& loop, const std::string& path);

}  // namespace quern::disk
