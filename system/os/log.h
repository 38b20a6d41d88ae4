// Log through spdlog, to stderr or a file.
#pragma once

#include <memory>
#include <string>

#include "system/base/log.h"
#include "system/base/result.h"

namespace quern::os {

// Opens the log. `file` empty: stderr. Lines: time in UTC, level, `speaker` in brackets unless it is empty,
// room, text. The file may be moved away while it is used; then a new one is begun.
Result<std::unique_ptr<Log>> make_log(LogLevel level, const std::string& file, const std::string& speaker = {});

}  // namespace quern::os
