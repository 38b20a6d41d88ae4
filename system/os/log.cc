#include "system/os/log.h"

#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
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

class SpdLog final : public Log {
public:
    SpdLog(LogLevel level, spdlog::sink_ptr sink, const std::string& speaker)
        : logger_("quern", std::move(sink)), prefix_(speaker.empty() ? "" : "[" + speaker + "] ") {
        logger_.set_level(level_of(level));
        logger_.flush_on(spdlog::level::info);
        logger_.set_formatter(std::make_unique<spdlog::pattern_formatter>("%Y-%m-%dT%H:%M:%S.%fZ %-7l %v",
                                                                          spdlog::pattern_time_type::utc));
    }

    bool enabled(LogLevel level) const override { return logger_.should_log(level_of(level)); }
    void write(LogLevel level, std::string_view room, std::string_view text) override {
        logger_.log(level_of(level), "{}{}: {}", prefix_, room, text);
    }

private:
    spdlog::logger logger_;
    const std::string prefix_;
};

}  // namespace

Result<std::unique_ptr<Log>> make_log(LogLevel level, const std::string& file, const std::string& speaker) {
    if (file.empty()) {
        return std::make_unique<SpdLog>(level, std::make_shared<spdlog::sinks::stderr_sink_mt>(), speaker);
    }
    const Result<int> opened = open_to_append(file);
    if (!opened) return fail(opened.error());
    return std::make_unique<SpdLog>(level, std::make_shared<FileSink>(file, *opened), speaker);
}

}  // namespace quern::os
