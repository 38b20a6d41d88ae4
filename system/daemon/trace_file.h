// The file of `trace_file`. It and its predecessor hold about 128 MiB, and a slow disk loses spans.
#pragma once

#include "system/base/telemetry/span_log.h"
#include "system/os/audit_file.h"

namespace quern::daemon {

class TraceFile final : public SpanLog {
public:
    explicit TraceFile(os::OsEnv& env) : env_(env) {}

    // Writes to this file from now on; empty: to none. After an error all stays as it was.
    Result<void> use(const std::string& path) {
        constexpr uint64_t rotated_bytes = 64u << 20;
        if (path == path_) return {};
        auto file = path.empty() ? nullptr : std::make_unique<os::AuditFile>(env_, path, "trace file", rotated_bytes);
        if (Result<void> writable = file ? file->check() : Result<void>(); !writable) return writable;
        file_ = std::move(file);
        path_ = path;
        return {};
    }
    bool is_on() const override { return file_ != nullptr; }
    void write(std::string line) override { file_->write(std::move(line)); }

private:
    os::OsEnv& env_;
    std::string path_;
    std::unique_ptr<os::AuditFile> file_;
};

}  // namespace quern::daemon
