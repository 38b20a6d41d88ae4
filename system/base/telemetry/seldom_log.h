// Logs events that strangers can cause as often as they like: the first one, then at most one per `interval`, with the
// count of those left out. So nobody fills a disk by being refused.
#pragma once

#include <string>
#include <string_view>

#include "system/base/telemetry/log.h"
#include "system/base/time.h"

namespace quern {

class SeldomLog {
public:
    static constexpr Duration interval = Duration::seconds(10);

    explicit SeldomLog(Log& log) : log_(log) {}
    // Returns true if the line was written.
    bool write(Instant now, LogLevel level, const LogEvent& event, std::string message) {
        if (written_ && now < last_ + interval) {
            ++passed_over_;
            return false;
        }
        if (passed_over_ > 0) {
            message += " (and " + std::to_string(passed_over_) + " more since the last such line)";
        }
        log_.write(level, event, message);
        written_ = true;
        last_ = now;
        passed_over_ = 0;
        return true;
    }

private:
    Log& log_;
    bool written_ = false;
    Instant last_;
    uint64_t passed_over_ = 0;
};

}  // namespace quern
