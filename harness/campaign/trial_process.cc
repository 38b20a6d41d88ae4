#include "harness/campaign/trial_process.h"

#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "harness/campaign/trial.h"
#include "harness/campaign/watchdog.h"
#include "harness/campaign/worker.h"
#include "system/base/assert.h"

namespace quern::harness {

TrialProcess::TrialProcess(Callback<RunResult()> work) : started_ns_(monotonic_ns()) {
    int ends[2];
    QUERN_ASSERT(pipe(ends) == 0);
    std::fflush(nullptr);
    process_ = fork();
    QUERN_ASSERT_MSG(process_ >= 0, "no process for a trial");
    if (process_ == 0) {
        close(ends[0]);
        dup2(ends[1], STDERR_FILENO);
        set_assert_hook(nullptr);
        start_watchdog();
        SeedReport report;
        report.result = work();
        report.cpu_ns = cpu_time_ns();
        tell("\n", to_line(report));
        _exit(0);
    }
    close(ends[1]);
    read_end_ = ends[0];
}

TrialProcess::~TrialProcess() {
    if (process_ > 0) {
        kill(process_, SIGKILL);
        waitpid(process_, nullptr, 0);
    }
    close(read_end_);
}

void TrialProcess::tell(std::string_view mark, const std::string& line) {
    const std::string text = fmt::format("{}{}\n", mark, line);
    for (size_t at = 0; at < text.size();) {
        const ssize_t written = write(STDERR_FILENO, text.data() + at, text.size() - at);
        if (written <= 0) _exit(3);
        at += static_cast<size_t>(written);
    }
}

bool TrialProcess::read() {
    char buffer[65'536];
    const ssize_t count = ::read(read_end_, buffer, sizeof buffer);
    if (count > 0) {
        words_.append(buffer, static_cast<size_t>(count));
        return false;
    }
    waitpid(process_, nullptr, 0);
    process_ = -1;
    return true;
}

TrialProcess::Use TrialProcess::use() const {
    Use use;
    uint64_t all_pages = 0, resident_pages = 0;
    std::ifstream(fmt::format("/proc/{}/schedstat", process_)) >> use.cpu_ns;
    std::ifstream(fmt::format("/proc/{}/statm", process_)) >> all_pages >> resident_pages;
    use.memory_bytes = resident_pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
    return use;
}

SeedReport TrialProcess::report() const {
    SeedReport report;
    const size_t last = words_.rfind('\n', words_.size() - std::min<size_t>(words_.size(), 2));
    const size_t begin = last == std::string::npos ? 0 : last + 1;
    if (from_line(words_.substr(begin), report)) return report;
    report = {};
    report.crash = words_;
    report.result.violation_count = 1;
    report.result.violations.push_back(hang_in(words_).value_or(Violation{crash_name(words_), words_, 0}));
    return report;
}

std::vector<std::string> TrialProcess::told(std::string_view mark) const {
    std::vector<std::string> lines;
    std::istringstream words(words_);
    for (std::string line; std::getline(words, line);) {
        if (line.starts_with(mark)) lines.push_back(line.substr(mark.size()));
    }
    return lines;
}

}  // namespace quern::harness
