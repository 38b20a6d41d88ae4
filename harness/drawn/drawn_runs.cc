#include "harness/drawn/drawn_runs.h"

#include <poll.h>

#include <map>
#include <memory>

#include "harness/campaign/trial_process.h"
#include "harness/drawn/drawn_switch.h"

namespace quern::harness {

namespace {

constexpr std::string_view met_mark = "met: ";
constexpr int64_t second_ns = 1'000'000'000;
constexpr uint64_t memory_bytes_max = uint64_t{3} << 30;

RunResult run_switched(const CampaignOptions& campaign, const DrawnRun& wanted) {
    const RunPlan plan = plan_of_seed(campaign, wanted.seed);
    drawn_met = {};
    for (const size_t bug : wanted.bugs) drawn_on[bug] = true;
    RunOptions options;
    options.stop_at = any_invariant;
    RunResult result = run(plan, std::move(options));
    for (size_t bug = 0; bug < drawn_met.size() && wanted.bugs.empty(); ++bug) {
        if (drawn_met[bug]) TrialProcess::tell(met_mark, std::to_string(bug));
    }
    return result;
}

DrawnOutcome outcome_of(const TrialProcess& process) {
    const SeedReport report = process.report();
    DrawnOutcome outcome{{}, report.result.trace_hash, {}, report.cpu_ns};
    if (!report.result.violations.empty()) outcome.checker = report.result.violations.front().invariant;
    for (const std::string& number : process.told(met_mark)) outcome.met.push_back(std::stoul(number));
    return outcome;
}

// Returns what the run has too much of; empty if it may go on.
std::string excess(const TrialProcess& process, const CampaignOptions& campaign, const DrawnRun& run) {
    const int64_t cpu_ns_max =
        run.usual_cpu_ns > 0 ? 10 * run.usual_cpu_ns + 5 * second_ns : campaign.seed_limit_s * second_ns;
    const TrialProcess::Use use = process.use();
    return use.cpu_ns > cpu_ns_max ? "time-out" : use.memory_bytes > memory_bytes_max ? "memory" : "";
}

}  // namespace

std::vector<DrawnOutcome> run_with_drawn_bugs(const CampaignOptions& campaign, const std::vector<DrawnRun>& runs) {
    std::vector<DrawnOutcome> outcomes(runs.size());
    std::map<size_t, std::unique_ptr<TrialProcess>> running;
    for (size_t next = 0; next < runs.size() || !running.empty();) {
        for (; next < runs.size() && running.size() < std::max(campaign.jobs, 1u); ++next) {
            running[next] = std::make_unique<TrialProcess>([&] { return run_switched(campaign, runs[next]); });
        }
        std::vector<pollfd> waited;
        for (const auto& [at, process] : running) waited.push_back({process->descriptor(), POLLIN, 0});
        poll(waited.data(), waited.size(), 100);
        size_t i = 0;
        for (auto at = running.begin(); at != running.end(); ++i) {
            TrialProcess& process = *at->second;
            DrawnOutcome& outcome = outcomes[at->first];
            const bool ended = waited[i].revents != 0 && process.read();
            if (ended) outcome = outcome_of(process);
            if (!ended) outcome.checker = excess(process, campaign, runs[at->first]);
            at = ended || !outcome.checker.empty() ? running.erase(at) : std::next(at);
        }
    }
    return outcomes;
}

}  // namespace quern::harness
