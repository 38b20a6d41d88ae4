#include "harness/campaign/trial.h"

#include <poll.h>
#include <sys/resource.h>

#include <algorithm>
#include <memory>

#include "harness/campaign/trial_process.h"
#include "harness/run/runner.h"
#include "system/os/clock.h"

namespace quern::harness {

namespace {

constexpr std::string_view operation_mark = "operation: ";

std::unique_ptr<TrialProcess> start_trial(const RunPlan& plan, const std::string& stop_at, bool write_down = false) {
    return std::make_unique<TrialProcess>([&] {
        RunOptions options;
        options.stop_at = stop_at;
        if (write_down) {
            options.written = [](const PlannedOperation& op) { TrialProcess::tell(operation_mark, op.to_string()); };
        }
        return run(plan, std::move(options));
    });
}

std::vector<PlannedOperation> operations_of(const TrialProcess& trial) {
    std::vector<PlannedOperation> list;
    for (const std::string& line : trial.told(operation_mark)) {
        if (auto op = PlannedOperation::parse(line)) list.push_back(std::move(*op));
    }
    return list;
}

bool shows(const SeedReport& report, const std::string& target) {
    const auto& all = report.result.violations;
    return std::any_of(all.begin(), all.end(), [&](const Violation& v) { return v.invariant == target; });
}

// Counts the processes that have ended.
int64_t children_cpu_ns() {
    rusage use{};
    getrusage(RUSAGE_CHILDREN, &use);
    return (use.ru_utime.tv_sec + use.ru_stime.tv_sec) * 1'000'000'000 +
           (use.ru_utime.tv_usec + use.ru_stime.tv_usec) * 1'000;
}

}  // namespace

int64_t monotonic_ns() { return os::SystemClock(Duration::zero()).now().ns; }

std::string crash_name(const std::string& words) {
    const size_t assertion = words.find(": assertion failed: ");
    if (assertion == std::string::npos) return "crash";
    size_t begin = words.rfind('\n', assertion);
    begin = begin == std::string::npos ? 0 : begin + 1;
    const size_t folder = words.rfind('/', assertion);
    if (folder != std::string::npos && folder >= begin) begin = folder + 1;
    return "crash " + words.substr(begin, assertion - begin);
}

std::optional<SeedReport> Trials::run_one(const RunPlan& plan, const std::string& stop_at,
                                          std::vector<PlannedOperation>* written) {
    ++count_;
    const std::unique_ptr<TrialProcess> process = start_trial(plan, stop_at, written != nullptr);
    TrialProcess& trial = *process;
    while (true) {
        const int64_t left = trial.started_ns() + options_.one_ns_max - monotonic_ns();
        if (left <= 0) return std::nullopt;
        pollfd waited{trial.descriptor(), POLLIN, 0};
        if (poll(&waited, 1, static_cast<int>(left / 1'000'000) + 1) > 0 && trial.read()) break;
    }
    if (written != nullptr) *written = operations_of(trial);
    return trial.report();
}

std::optional<size_t> Trials::first_failing(const std::vector<RunPlan>& plans, const std::string& target) {
    std::vector<std::string> names;
    for (const RunPlan& plan : plans) names.push_back(target + "\n" + plan.to_short_string());
    std::map<size_t, std::unique_ptr<TrialProcess>> running;
    size_t next = 0;
    size_t best = plans.size();  // the first that is known to fail
    auto settle = [&](size_t at, bool failed) {
        known_[names[at]] = failed;
        if (failed) best = std::min(best, at);
    };
    while (next < best || !running.empty()) {
        const int64_t cpu_before_ns = children_cpu_ns();
        // Plans behind the best one found do not matter any more.
        running.erase(running.upper_bound(best), running.end());
        while (next < best && running.size() < options_.jobs && !time_is_up()) {
            const auto known = known_.find(names[next]);
            if (known != known_.end()) {
                settle(next, known->second);
            } else {
                ++count_;
                running.emplace(next, start_trial(plans[next], target));
            }
            ++next;
        }
        if (running.empty()) break;
        std::vector<pollfd> waited;
        for (const auto& [at, trial] : running) waited.push_back({trial->descriptor(), POLLIN, 0});
        poll(waited.data(), waited.size(), 100);
        size_t i = 0;
        for (auto at = running.begin(); at != running.end(); ++i) {
            TrialProcess& trial = *at->second;
            const bool slow = monotonic_ns() - trial.started_ns() > options_.one_ns_max;
            const bool ended = (waited[i].revents != 0 && trial.read());
            if (ended || slow) settle(at->first, ended && shows(trial.report(), target));
            at = ended || slow ? running.erase(at) : std::next(at);
        }
        cpu_left_ns_ -= children_cpu_ns() - cpu_before_ns;
    }
    return best < plans.size() ? std::optional<size_t>(best) : std::nullopt;
}

}  // namespace quern::harness
