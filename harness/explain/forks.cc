#include "harness/explain/forks.h"

#include <poll.h>
#include <sys/mman.h>

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "harness/campaign/trial.h"
#include "harness/campaign/trial_process.h"
#include "harness/run/runner.h"
#include "sim/world/draws.h"
#include "system/base/assert.h"

namespace quern::harness {

namespace {

bool shows(const RunResult& result, const std::string& invariant) {
    return std::any_of(result.violations.begin(), result.violations.end(),
                       [&](const Violation& v) { return v.invariant == invariant; });
}

class ForkedRun {
public:
    ForkedRun(Forks& forks, const RunPlan& plan, const std::vector<int64_t>& instants)
        : forks_(forks), plan_(plan), instants_(instants) {
        for (const int64_t at : instants_) points_.push_back({at});
    }

    std::vector<CausalityPoint> run_all() {
        RunOptions options;
        options.stop_at = forks_.invariant;
        options.instants_ns = instants_;
        options.at_instant = [this](size_t i) { return at_instant(i); };
        RunResult result = run(plan_, std::move(options));
        if (!forked_) return points_;
        std::erase_if(result.violations, [this](const Violation& v) { return v.invariant != forks_.invariant; });
        TrialProcess::finish(std::move(result));
    }

private:
    // Runs the forks of an instant to their ends. Returns true if the run itself ends here, at its last instant. A
    // fork always goes on.
    bool at_instant(size_t i) {
        if (forked_) return false;
        CausalityPoint& point = points_[i];
        uint32_t begun = 0;
        while (point.tries < forks_.tries) {
            while (begun < forks_.tries && running_.size() < forks_.jobs) {
                if (running_.emplace_back(std::make_unique<TrialProcess>())->is_child()) {
                    forked_ = true;
                    sim::DrawSalt::set(fork_salt(plan_.seed, i, begun));
                    return false;
                }
                ++begun;
            }
            wait(point);
        }
        if (forks_.progress) {
            forks_.progress(fmt::format("{:.3f} s: {} of {} forks violate {}", static_cast<double>(point.at_ns) / 1e9,
                                        point.violated, point.tries, forks_.invariant));
        }
        return i + 1 == points_.size();
    }

    void wait(CausalityPoint& point) {
        std::vector<pollfd> waited;
        for (const auto& fork : running_) waited.push_back({fork->descriptor(), POLLIN, 0});
        poll(waited.data(), waited.size(), 200);
        for (size_t k = running_.size(); k-- > 0;) {
            TrialProcess& fork = *running_[k];
            const bool ended = waited[k].revents != 0 && fork.read();
            const bool late = !ended && monotonic_ns() - fork.started_ns() > forks_.one_ns_max;
            if (!ended && !late) continue;
            ++point.tries;
            point.late += late ? 1 : 0;
            point.violated += ended && shows(fork.report().result, forks_.invariant) ? 1 : 0;
            running_.erase(running_.begin() + static_cast<std::ptrdiff_t>(k));
        }
    }

    Forks& forks_;
    const RunPlan& plan_;
    const std::vector<int64_t>& instants_;
    std::vector<CausalityPoint> points_;
    std::vector<std::unique_ptr<TrialProcess>> running_;
    bool forked_ = false;
};

}  // namespace

Original run_original(const RunPlan& plan) {
    Original original;
    void* page = mmap(nullptr, sizeof(int64_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    QUERN_ASSERT(page != MAP_FAILED);
    auto* last_event_ns = static_cast<volatile int64_t*>(page);
    TrialProcess trial([&] {
        RunOptions options;
        options.event = [last_event_ns](const sim::EventRecord& event) { *last_event_ns = event.time.ns; };
        return run(plan, std::move(options));
    });
    while (!trial.read()) {}
    original.report = trial.report();
    original.begun_ns = original.report.result.begun_ns;
    original.last_event_ns = *last_event_ns;
    munmap(page, sizeof(int64_t));
    return original;
}

std::vector<CausalityPoint> Forks::run_all(const RunPlan& plan, const std::vector<int64_t>& instants) {
    return ForkedRun(*this, plan, instants).run_all();
}

}  // namespace quern::harness
