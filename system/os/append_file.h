// Appends to log files, which others may move away meanwhile.
#pragma once

#include <string>

#include "system/base/result.h"
#include "system/os/line_writer.h"

namespace quern::os {

// Returns the file's descriptor. Creates the file if it does not exist.
Result<int> open_to_append(const std::string& path);
// Checks that lines can be appended, and creates the file. A FIFO need not have a reader yet. An empty path passes.
Result<void> check_appendable(const std::string& path);

struct AppendedFile {
    std::string path{};  // empty: stderr
    std::string name{};  // in errors
    // A file that has reached this size gets ".1" behind its name, in place of the one before; 0: never.
    uint64_t rotated_bytes = 0;
    // If true, a file that was moved away still takes the lines while no new one can be created.
    bool falls_back = false;
};
// Each write goes to the file that has the name by then, which is created if it is missing.
LineWriter::Destination appender_to(AppendedFile file);

enum class PathKind : uint8_t { file, directory };
// Checks that this process may write to `path`, or create it if it is missing. Creates nothing.
Result<void> may_write(const std::string& path, PathKind kind);

}  // namespace quern::os
