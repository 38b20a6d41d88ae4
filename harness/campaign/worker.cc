#include "harness/campaign/worker.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>

#include <fmt/format.h>

#include "harness/campaign/watchdog.h"
#include "system/base/assert.h"
#include "system/base/prng.h"
#include "system/os/clock.h"

namespace quern::harness {

namespace {

constexpr size_t last_words_max = 4'096;
constexpr uint64_t verify_key = 0x7665726966790000;

std::vector<std::string> aims_of(const CampaignOptions& options, uint64_t seed) {
    std::vector<std::string> names;
    for (const CoverageCell& cell : cells_of_seed(seed, options.cells)) names.push_back(cell.to_string());
    return names;
}

SeedReport run_seed(const CampaignOptions& options, uint64_t seed) {
    SeedReport report;
    const int64_t before = cpu_time_ns();
    const RunPlan plan = plan_of_seed(options, seed);
    report.aims = aims_of(options, seed);
    report.weights = options.weights.to_string();
    report.result = run(plan);
    report.cpu_ns = cpu_time_ns() - before;
    report.verified = mix64(seed ^ verify_key) % 100 < options.verify_per_cent;
    if (report.verified) {
        const RunResult again = run(plan);
        if (again.trace_hash != report.result.trace_hash) {
            ++report.result.violation_count;
            report.result.violations.push_back({"R16", std::string(not_deterministic), 0});
        }
    }
    return report;
}

}  // namespace

int64_t cpu_time_ns() {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    auto ns = [](const timeval& t) { return int64_t{t.tv_sec} * 1'000'000'000 + t.tv_usec * 1'000; };
    return ns(usage.ru_utime) + ns(usage.ru_stime);
}

int64_t wall_ns() { return os::SystemClock(Duration::zero()).now().ns; }

Worker::Worker(const CampaignOptions& options, uint64_t first, uint64_t step, int64_t deadline_ns)
    : options_(options), next_(first), step_(step), deadline_ns_(deadline_ns) {
    spawn();
}

void Worker::spawn() {
    late_seed_ = 0;
    waited_since_ns_ = wall_ns();
    process_.emplace();
    QUERN_ASSERT_MSG(process_->id() >= 0, "no process for a worker");
    if (process_->is_child()) work();
}

void Worker::work() {
    process_->capture_errors();
    for (uint64_t seed = next_; seed <= options_.last_seed && wall_ns() <= deadline_ns_; seed += step_) {
        start_watchdog({.deadline_ns = deadline_ns_});
        const std::string line = to_line(run_seed(options_, seed));
        start_watchdog();  // a finished seed is not cut off
        ForkedProcess::tell("\n", line);
    }
    _exit(0);
}

void Worker::take_lines(std::vector<SeedReport>& reports) {
    std::string& pending = process_->text();
    size_t end = 0;
    while ((end = pending.find('\n')) != std::string::npos) {
        SeedReport report;
        if (from_line(pending.substr(0, end), report)) {
            if (report.result.seed == retried_seed_) report.result.tallies["seeds.retried"] = 1;
            next_ = report.result.seed + step_;
            waited_since_ns_ = wall_ns();
            reports.push_back(std::move(report));
            words_.clear();
        } else if (words_.size() < last_words_max) {
            words_.append(pending, 0, end + 1);
        }
        pending.erase(0, end + 1);
    }
}

bool Worker::read(std::vector<SeedReport>& reports) {
    if (!process_->read()) {
        take_lines(reports);
        return true;
    }
    reap(reports);
    if (next_ > options_.last_seed || wall_ns() > deadline_ns_) return false;
    spawn();
    return true;
}

// Handles the end of the process: it is done, or it died of the seed whose result did not come.
void Worker::reap(std::vector<SeedReport>& reports) {
    const int status = process_->end();
    const std::string words = (std::exchange(words_, {}) + process_->text()).substr(0, last_words_max);
    process_.reset();
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return;
    if (WIFEXITED(status) && WEXITSTATUS(status) == exit_cut_off) {
        cut_off_seed_ = next_;
        return;
    }
    if (late_seed_ != 0 && late_seed_ != next_) return;  // its result came after all
    // A suspended machine or a lack of memory is not the seed's fault.
    const bool was_killed = WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL;
    if (was_killed && std::exchange(retried_seed_, next_) != next_) {
        if (wall_ns() > deadline_ns_) cut_off_seed_ = next_;  // no time is left for its second try
        return;
    }
    SeedReport report;
    report.aims = aims_of(options_, next_);
    report.weights = options_.weights.to_string();
    report.result.seed = next_;
    report.result.violation_count = 1;
    report.cpu_ns = wall_ns() - waited_since_ns_;  // an upper bound
    if (late_seed_ != 0) {
        report.crash = fmt::format("not done after {} s on the wall", options_.seed_limit_s);
    } else {
        report.crash = fmt::format("the process died ({} {}): {}", WIFSIGNALED(status) ? "signal" : "status",
                                   WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status), words);
    }
    report.result.violations.push_back(
        hang_in(words).value_or(Violation{late_seed_ != 0 ? "time-out" : "crash", report.crash, 0}));
    reports.push_back(std::move(report));
    next_ += step_;
}

void Worker::end_if_late() {
    const int64_t taken_ns = wall_ns() - waited_since_ns_;
    if (late_seed_ != 0 || taken_ns <= options_.seed_limit_s * 1'000'000'000) return;
    late_seed_ = next_;
    if (process_) kill(process_->id(), SIGKILL);
}

}  // namespace quern::harness
