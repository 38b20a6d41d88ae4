// One run in a process of its own, since it may end with an assertion.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/result_text.h"

namespace quern::harness {

class TrialProcess {
public:
    // Starts the process, which calls `work` and reports its result.
    explicit TrialProcess(Callback<RunResult()> work);
    // Kills the process if it still runs.
    ~TrialProcess();
    TrialProcess(const TrialProcess&) = delete;
    TrialProcess& operator=(const TrialProcess&) = delete;

    // Sends a line to the parent. Only `work` may call this.
    static void tell(std::string_view mark, const std::string& line);

    int descriptor() const { return read_end_; }
    int64_t started_ns() const { return started_ns_; }
    // Reads what the process has written. Returns true once the process has ended.
    bool read();
    // What the process has taken so far.
    struct Use {
        int64_t cpu_ns = 0;
        uint64_t memory_bytes = 0;
    };
    Use use() const;

    // Returns the result of the process, which has ended. A crash is its only violation.
    SeedReport report() const;
    // Returns the lines that it sent with this mark.
    std::vector<std::string> told(std::string_view mark) const;

private:
    int64_t started_ns_;
    int process_ = -1;
    int read_end_ = -1;
    std::string words_;
};

}  // namespace quern::harness
