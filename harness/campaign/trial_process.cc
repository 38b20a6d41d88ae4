#include "harness/campaign/trial_process.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include <fmt/format.h>

#include "harness/campaign/trial.h"
#include "harness/campaign/watchdog.h"
#include "harness/campaign/worker.h"
#include "system/base/assert.h"

namespace quern::harness {

TrialProcess::TrialProcess() : started_ns_(monotonic_ns()) {
    QUERN_ASSERT_MSG(id() >= 0, "no process for a trial");
    if (!is_child()) return;
    capture_errors();
    set_assert_hook(nullptr);
}

TrialProcess::TrialProcess(Callback<RunResult()> work) : TrialProcess() {
    if (!is_child()) return;
    start_watchdog();
    finish(work());
}

void TrialProcess::finish(RunResult result) {
    SeedReport report;
    report.result = std::move(result);
    report.cpu_ns = cpu_time_ns();
    tell("\n", to_line(report));
    _exit(0);
}

TrialProcess::Use TrialProcess::use() const {
    Use use;
    uint64_t all_pages = 0, resident_pages = 0;
    std::ifstream(fmt::format("/proc/{}/schedstat", id())) >> use.cpu_ns;
    std::ifstream(fmt::format("/proc/{}/statm", id())) >> all_pages >> resident_pages;
    use.memory_bytes = resident_pages * static_cast<uint64_t>(sysconf(_SC_PAGESIZE));
    return use;
}

SeedReport TrialProcess::report() const {
    SeedReport report;
    const size_t last = text().rfind('\n', text().size() - std::min<size_t>(text().size(), 2));
    const size_t begin = last == std::string::npos ? 0 : last + 1;
    if (from_line(text().substr(begin), report)) return report;
    report = {};
    report.crash = text();
    report.result.violation_count = 1;
    report.result.violations.push_back(hang_in(text()).value_or(Violation{crash_name(text()), text(), 0}));
    return report;
}

std::vector<std::string> TrialProcess::told(std::string_view mark) const {
    std::vector<std::string> lines;
    std::istringstream words(text());
    for (std::string line; std::getline(words, line);) {
        if (line.starts_with(mark)) lines.push_back(line.substr(mark.size()));
    }
    return lines;
}

}  // namespace quern::harness
