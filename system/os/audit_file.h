// Writes the audit log to a file, or other lines of JSON. A thread of its own does the writing, so that a slow or full disk never holds up the
// loop.
//
// The file is opened by its name for each write, and created if it is missing: it may be moved away at any time, and no
// signal is needed (logrotate without copytruncate). What cannot be written waits and is tried again every second. When
// bytes_max wait, further lines are lost; the next one that is kept says how many ("lost_before"). The ordinary log
// says when writing begins to fail and when it works again.
#pragma once

#include <condition_variable>
#include <mutex>
#include <string>
#include <thread>

#include "system/base/result.h"
#include "system/base/telemetry/audit_log.h"
#include "system/os/os_env.h"

namespace quern::os {

class AuditFile final : public AuditLog {
public:
    static constexpr size_t bytes_max = 4u << 20;

    // `path` empty: stderr. `env` must outlive it. `what` names the file in messages. A file that has reached
    // `rotated_bytes` gets ".1" behind its name, in place of the one before; 0: never.
    AuditFile(OsEnv& env, std::string path, std::string what = "audit log", uint64_t rotated_bytes = 0);
    // Tries once more to write what waits.
    ~AuditFile() override;

    // Loop thread only.
    void write(std::string line) override;
    // Returns an error (io_failed and its like) if nothing can be appended to the file now. Called at the start of a
    // process.
    Result<void> check() const;

private:
    void run();
    Result<void> append_to_file(std::string& text) const;
    void tell(const Result<void>& written);

    OsEnv& env_;
    const std::string path_;
    const std::string what_;
    const uint64_t rotated_bytes_;
    std::mutex mutex_;
    std::condition_variable wake_;
    std::string waiting_;    // guarded by mutex_
    uint64_t lost_ = 0;      // guarded by mutex_
    bool stopping_ = false;  // guarded by mutex_
    bool failing_ = false;   // the thread's
    std::thread thread_;
};

}  // namespace quern::os
