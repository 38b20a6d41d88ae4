// The log of a process, formatted by spdlog and written to stderr or a file by a LineWriter. Any thread may use it.
#pragma once

#include <memory>
#include <string>

#include "system/base/result.h"
#include "system/base/telemetry/log.h"

namespace quern::os {

enum class LogFormat : uint8_t {
    text,  // time in UTC, level, the speaker in brackets, room, text
    json,  // an object with "time", "level", "process" (the speaker), "room" and "text"
};

class ProcessLog : public Log {
public:
    virtual void set_style(LogLevel level, LogFormat format) = 0;
};

// Opens the log, in the format `text`. `file` empty: stderr. `speaker` empty: lines name none. The file may be moved
// away while it is used; then a new one is begun.
Result<std::unique_ptr<ProcessLog>> make_log(LogLevel level, const std::string& file, const std::string& speaker = {});

}  // namespace quern::os
