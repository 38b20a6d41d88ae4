#include "system/os/log.h"

#include <spdlog/logger.h>
#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <unistd.h>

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

// The file may be moved away at any time: the next line goes to a new one of its name.
class FileSink final : public spdlog::sinks::base_sink<std::mutex> {
public:
    FileSink(std::string path, int file) : path_(std::move(path)), file_(file) {}
    ~FileSink() override { ::close(file_); }
    FileSink(const FileSink&) = delete;
    FileSink& operator=(const FileSink&) = delete;

private:
    void sink_it_(const spdlog::details::log_msg& message) override {
        if (!is_at(path_, file_)) {
            const Result<int> other = open_to_append(path_);
            if (other) ::close(std::exchange(file_, *other));  // else the old one still takes lines
        }
        spdlog::memory_buf_t line;
        formatter_->format(message, line);
        std::string text(line.data(), line.size());
        (void)append(file_, text);
    }
    void flush_() override {}

    const std::string path_;
    int file_;
};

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
    SpdLog(LogLevel level, spdlog::sink_ptr sink, std::string speaker)
        : logger_("quern", std::move(sink)), speaker_(std::move(speaker)) {
        logger_.flush_on(spdlog::level::info);
        set_style(level, LogFormat::text);
    }

    void set_style(LogLevel level, LogFormat format) override {
        format_ = format;
        logger_.set_level(level_of(level));
        logger_.set_pattern(format == LogFormat::json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%fZ","level":"%l",%v})"
                                                      : "%Y-%m-%dT%H:%M:%S.%fZ %-7l %v",
                            spdlog::pattern_time_type::utc);
    }
    bool enabled(LogLevel level) const override { return logger_.should_log(level_of(level)); }
    void write(LogLevel level, const LogEvent& event, std::string_view text) override {
        if (!enabled(level)) return;
        if (format_ == LogFormat::text) {
            return logger_.log(level_of(level), "{}{}: {}", speaker_.empty() ? "" : "[" + speaker_ + "] ", event.room,
                               text);
        }
        logger_.log(level_of(level), R"({}"room":"{}","event":"{}","text":"{}","fields":{{{}}})",
                    speaker_.empty() ? "" : R"("process":")" + speaker_ + R"(",)", event.room, event.name,
                    escaped_for_json(text), members_of(event.fields));
    }

private:
    spdlog::logger logger_;
    const std::string speaker_;
    LogFormat format_ = LogFormat::text;
};

}  // namespace

Result<std::unique_ptr<ProcessLog>> make_log(LogLevel level, const std::string& file, const std::string& speaker) {
    if (file.empty()) {
        return std::make_unique<SpdLog>(level, std::make_shared<spdlog::sinks::stderr_sink_mt>(), speaker);
    }
    const Result<int> opened = open_to_append(file);
    if (!opened) return fail(opened.error());
    return std::make_unique<SpdLog>(level, std::make_shared<FileSink>(file, *opened), speaker);
}

}  // namespace quern::os
