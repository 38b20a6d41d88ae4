// One run in a process of its own, since it may end with an assertion.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "harness/campaign/result_text.h"
#include "harness/process/forked_process.h"

namespace quern::harness {

class TrialProcess : public ForkedProcess {
public:
    // Starts the process, which calls `work` and reports its result.
    explicit TrialProcess(Callback<RunResult()> work);
    // Returns in both processes. The child ends with finish().
    TrialProcess();
    [[noreturn]] static void finish(RunResult result);

    int64_t started_ns() const { return started_ns_; }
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
};

}  // namespace quern::harness
