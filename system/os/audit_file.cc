#include "system/os/audit_file.h"

#include <unistd.h>

#include <chrono>
#include <cstdio>

#include "system/os/append_file.h"
#include "system/os/posix_error.h"
#include "system/os/quiet_thread.h"

namespace quern::os {

namespace {

constexpr std::chrono::seconds patience{1};

}  // namespace

// Appends `text` to the file, and removes from `text` what was written.
Result<void> AuditFile::append_to_file(std::string& text) const {
    const Result<int> file = path_.empty() ? ::dup(STDERR_FILENO) : open_to_append(path_);
    if (!file) return fail(file.error());
    const int failed = append(*file, text);
    const bool is_full = rotated_bytes_ != 0 && ::lseek(*file, 0, SEEK_END) >= static_cast<off_t>(rotated_bytes_);
    // Several processes may write to it, and one of them may have renamed it already.
    if (failed == 0 && is_full && is_at(path_, *file)) std::rename(path_.c_str(), (path_ + ".1").c_str());
    ::close(*file);
    if (failed != 0) return posix_failure(failed, "the " + what_ + " " + path_ + " cannot be written");
    return {};
}

AuditFile::AuditFile(OsEnv& env, std::string path, std::string what, uint64_t rotated_bytes)
    : env_(env), path_(std::move(path)), what_(std::move(what)), rotated_bytes_(rotated_bytes) {
    thread_ = start_quiet_thread("audit", [this] { run(); });
}

AuditFile::~AuditFile() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
}

Result<void> AuditFile::check() const {
    std::string nothing;
    return append_to_file(nothing);
}

void AuditFile::write(std::string line) {
    {
        const std::lock_guard lock(mutex_);
        if (waiting_.size() + line.size() > bytes_max) {
            ++lost_;
            return;
        }
        if (lost_ > 0) {
            line.pop_back();  // the object's brace
            line += ",\"lost_before\":" + std::to_string(std::exchange(lost_, 0)) + "}";
        }
        waiting_ += line + '\n';
    }
    wake_.notify_one();
}

void AuditFile::run() {
    std::unique_lock lock(mutex_);
    for (;;) {
        wake_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
        std::string text = std::exchange(waiting_, {});
        const bool last = stopping_;
        lock.unlock();
        if (!text.empty()) tell(append_to_file(text));
        lock.lock();
        waiting_.insert(0, text);
        if (last) return;
        if (!text.empty()) wake_.wait_for(lock, patience, [this] { return stopping_; });
    }
}

void AuditFile::tell(const Result<void>& written) {
    if (written.has_value() != failing_) return;
    failing_ = !written;
    std::string words = written ? "the " + what_ + " is writable again" : written.error().to_string();
    const LogLevel level = written ? LogLevel::info : LogLevel::error;
    env_.post([&env = env_, level, words = std::move(words)] {
        env.env().log.write(level, {"audit", "file_state"}, words);
    });
}

}  // namespace quern::os
