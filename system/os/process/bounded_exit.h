// Lets a process write its last lines and end in bounded time, even if its stderr or its disk has stalled.
#pragma once

#include <future>
#include <string>
#include <thread>

namespace quern::os {

// Writes `text` to stderr, after the log lines that are queued. Gives up after about three seconds.
void print_to_stderr(std::string text);

// From now on a failed assertion, an uncaught exception or a fatal signal first lets the queued log lines out. The
// first two abort after a few seconds if stderr does not take their message.
void flush_logs_on_crash();

class ExitDeadline {
public:
    ExitDeadline() = default;
    ~ExitDeadline();
    ExitDeadline(const ExitDeadline&) = delete;
    ExitDeadline& operator=(const ExitDeadline&) = delete;

    // If this object still exists after `limit`, prints `text` and ends the process with `status`. Call it once.
    void start(std::chrono::seconds limit, int status, std::string text);

private:
    std::promise<void> met_;
    std::thread thread_;
};

}  // namespace quern::os
