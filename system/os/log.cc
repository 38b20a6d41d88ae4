#include "system/os/log.h"

#include <spdlog/pattern_formatter.h>

#include <atomic>
#include <mutex>

#include "system/base/assert.h"
#include "system/os/append_file.h"

namespace quern::os {

namespace {

spdlog::level::level_enum level_of(LogLevel level) {
    switch (level) {
        case LogLevel::debug: return spdlog::level::debug;
        case LogLevel::info: return spdlog::level::info;
        case LogLevel::warning: return spdlog::level::warn;
        case LogLevel::error: return spdlog::level::err;
    }
    QUERN_UNREACHABLE();
}

// Returns the text as the inside of a JSON string. Whatever a line holds, the result is valid.
std::string escaped_for_json(std::string_view text) {
    std::string escaped;
    for (const char c : text) {
        const auto byte = static_cast<unsigned char>(c);
        if (c == '"' || c == '\\') escaped += '\\';
        escaped += byte < 0x20 || byte > 0x7e ? fmt::format("\\u{:04x}", byte) : std::string(1, c);
    }
    return escaped;
}

std::string members_of(const LogEvent::Fields& fields) {
    std::string members;
    for (const auto& [name, id] : {std::pair{"node", fields.node}, {"group", fields.group}, {"queue", fields.queue}}) {
        if (id) members += fmt::format(R"({}"{}":{})", members.empty() ? "" : ",", name, *id);
    }
    return members;
}

class SpdLog final : public ProcessLog {
public:
    SpdLog(LogLevel level, const std::string& file, std::string speaker)
        : speaker_(std::move(speaker)),
          writer_(appender_to({.path = file, .name = "log", .falls_back = true}),
                  {.log = this, .module = "log", .name = "log"}) {
        set_style(level, LogFormat::text);
    }

    void set_style(LogLevel level, LogFormat format) override {
        const std::lock_guard lock(mutex_);
        level_ = level;
        format_ = format;
        formatter_.set_pattern(format == LogFormat::json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%fZ","level":"%l",%v})"
                                                         : "%Y-%m-%dT%H:%M:%S.%fZ %-7l %v");
    }
    bool enabled(LogLevel level) const override { return level >= level_; }
    void write(LogLevel level, const LogEvent& event, std::string_view text) override {
        if (!enabled(level)) return;
        const std::lock_guard lock(mutex_);
        const std::string message = message_of(event, text);
        spdlog::memory_buf_t line;
        formatter_.format(spdlog::details::log_msg("quern", level_of(level), message), line);
        // An error may be the reason why the process is about to end.
        writer_.write({line.data(), line.size()},
                      level == LogLevel::error ? LineWriter::Priority::high : LineWriter::Priority::normal);
    }

private:
    std::string message_of(const LogEvent& event, std::string_view text) const {
        if (format_ == LogFormat::text)
            return fmt::format("{}{}: {}", speaker_.empty() ? "" : "[" + speaker_ + "] ", event.room, text);
        return fmt::format(R"({}"room":"{}","event":"{}","text":"{}","fields":{{{}}})",
                           speaker_.empty() ? "" : R"("process":")" + speaker_ + R"(",)", event.room, event.name,
                           escaped_for_json(text), members_of(event.fields));
    }

    const std::string speaker_;
    std::atomic<LogLevel> level_ = LogLevel::info;
    std::mutex mutex_;  // guards the format and the formatter
    LogFormat format_ = LogFormat::text;
    spdlog::pattern_formatter formatter_{spdlog::pattern_time_type::utc};
    LineWriter writer_;  // last, since it reports to this log until it is destroyed
};

}  // namespace

Result<std::unique_ptr<ProcessLog>> make_log(LogLevel level, const std::string& file, const std::string& speaker) {
    if (Result<void> writable = check_appendable(file); !writable) return fail(std::move(writable.error()));
    return std::make_unique<SpdLog>(level, file, speaker);
}

}  // namespace quern::os
