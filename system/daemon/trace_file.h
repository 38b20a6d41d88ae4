// The file of `trace_file`. It and its predecessor hold about 128 MiB, and a slow disk loses spans.
#pragma once

#include "system/base/telemetry/span_log.h"
#include "system/os/audit_file.h"

namespace quern::daemon {

class TraceFile final : public SpanLog {
public:
    explicit TraceFile(Log& log) : log_(log) {}

    // Writes to this file from now on; empty: to none.
    void use(const std::string& path) {
        constexpr uint64_t rotated_bytes = 64u << 20;
        if (path == path_) return;
        if (file_ != nullptr) file_->close();
        file_ = path.empty() ? nullptr : std::make_unique<os::AuditFile>(log_, path, "trace file", rotated_bytes);
        path_ = path;
    }
    bool is_on() const override { return file_ != nullptr; }
    void write(std::string line) override { file_->write(std::move(line)); }

private:
    Log& log_;
    std::string path_;
    std::unique_ptr<os::AuditFile> file_;
};

}  // namespace quern::daemon
