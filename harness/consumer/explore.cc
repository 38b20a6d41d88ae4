#include "harness/consumer/explore.h"

#include <algorithm>
#include <cmath>
#include <filesystem>

#include <fmt/format.h>

#include "harness/campaign/campaign.h"
#include "harness/campaign/seconds.h"
#include "harness/consumer/generator.h"
#include "harness/consumer/saved_scenarios.h"
#include "harness/consumer/shrinker.h"
#include "harness/consumer/timeline_page.h"
#include "harness/consumer/words.h"
#include "system/os/clock.h"

namespace quern::harness::consumer {

namespace {

constexpr Duration default_time_limit = Duration::seconds(60);
constexpr Duration reruns_time_limit = Duration::seconds(30);
constexpr size_t warnings_max = 20;
constexpr size_t detailed_cases_max = 100;
// Timing varies between runs of real workers, so a run that decides nothing gets more attempts.
constexpr int undecided_attempts_max = 3;
constexpr std::string_view no_seeds_note = "Not tried: random scenarios, because the fixed ones used up --time-limit.";

// Returns how many runs miss the saved failure less than once in a hundred times. The rate is estimated by Laplace's
// rule of succession, because a few reruns that all failed do not prove that every run will.
uint32_t runs_needed(const Scenario& scenario) {
    constexpr double miss_chance_max = 0.01;
    constexpr double runs_max = 30;
    if (scenario.reruns == 0) return 1;
    const double rate = (scenario.reproduced + 1.0) / (scenario.reruns + 2.0);
    return static_cast<uint32_t>(std::min(std::ceil(std::log(miss_chance_max) / std::log(1 - rate)), runs_max));
}

const Rule* first_unfired(const Scenario& scenario, const RunResult& result) {
    const auto unfired = std::ranges::find(result.fired, false);
    return unfired == result.fired.end() ? nullptr
                                         : &scenario.rules[static_cast<size_t>(unfired - result.fired.begin())];
}

std::string case_summary(const Case& ran) {
    const auto fired = static_cast<size_t>(std::ranges::count(ran.result.fired, true));
    std::string outcome = ran.result.status == Status::passed ? "passed" : "did not pass";
    if (ran.result.status == Status::failed) outcome = "failed";
    if (ran.result.status == Status::inconclusive) outcome = "inconclusive";
    if (!ran.rules.empty()) outcome += fmt::format(", {} of {} fired", fired, count_of(ran.rules.size(), "fault"));
    return fmt::format("{}: {} ({:.1f} s)", ran.name, outcome, seconds(ran.took.ns));
}

class Exploration {
public:
    Exploration(const ExploreOptions& options, const RunFunction& run, const ProgressFunction& progress)
        : options_(options), run_(run), progress_(progress), start_(now()) {}

    Report explore(const Scenario& base) {
        if (run_saved(base)) run_generated(base);
        if (report_.failure && report_.status == Status::failed) study_failure();
        if (report_.failure) save_page();
        return finish();
    }

    Report replay(const Scenario& scenario, const std::string& path) {
        uint32_t runs = 0;
        uint32_t failures = 0;
        for (; runs < std::max(options_.replays, 1U) && !stopped_; ++runs) {
            if (run_case(scenario, Origin::file, path).status == Status::failed) ++failures;
        }
        if (report_.failure && runs > 1) {
            report_.failure->reruns = runs;
            report_.failure->reproduced = failures;
        }
        return finish();
    }

private:
    enum class Origin : uint8_t { file, fault_free, generated };

    Instant now() const { return options_.now ? options_.now() : os::SystemClock(Duration::zero()).now(); }
    bool is_over() const { return stopped_ || report_.failure.has_value(); }

    void tell(Progress::Kind kind, std::string text) const {
        if (progress_) progress_({kind, std::move(text)});
    }

    std::string replay_command(const std::string& path) const {
        if (path.empty()) return {};
        const std::string word = shell_word(path);
        return options_.replay_command ? options_.replay_command(word) : "quern-sim test --replay " + word;
    }

    void conclude(Status status, std::string reason) {
        report_.status = status;
        report_.reason = std::move(reason);
    }

    RunResult run_once(const Scenario& scenario, std::string activity) {
        tell(Progress::Kind::started, std::move(activity));
        RunResult result = run_(scenario);
        result.fired.resize(scenario.rules.size());
        if (result.status == Status::interrupted) {
            conclude(Status::interrupted, "interrupted");
            stopped_ = true;
        }
        return result;
    }

    RunResult run_until_decided(const Scenario& scenario, Origin origin, const std::string& name) {
        for (int attempt = 1;; ++attempt) {
            RunResult result = run_once(scenario, name);
            const Rule* unfired = first_unfired(scenario, result);
            const bool missed = origin == Origin::file && result.status == Status::passed && unfired != nullptr;
            // Until a run has passed, the likely cause is a worker that never polls, which takes long to find out.
            const bool unlucky =
                origin == Origin::generated && result.status == Status::inconclusive && !result.is_final;
            if ((missed || unlucky) && result.trace_hash == 0 && attempt < undecided_attempts_max) continue;
            if (missed) {
                result.status = Status::inconclusive;
                result.reason = fmt::format(
                    "the rule '{}' did not fire; if the consumer no longer makes that call, "
                    "change or delete the scenario",
                    unfired->to_string());
            } else if (result.status == Status::inconclusive && origin != Origin::generated) {
                stopped_ = true;
            }
            return result;
        }
    }

    // Runs the scenario as one case of the report.
    RunResult run_case(const Scenario& scenario, Origin origin, const std::string& path = "") {
        const Instant began = now();
        std::string name = scenario.name;
        if (origin == Origin::file && !path.empty()) name = std::filesystem::path(path).filename().string();
        RunResult result = run_until_decided(scenario, origin, name);
        const uint32_t runs = origin == Origin::file && options_.replays == 1 ? runs_needed(scenario) : 1;
        for (uint32_t run = 2; run <= runs && result.status == Status::passed; ++run)
            result = run_until_decided(scenario, origin, fmt::format("{}, run {} of {}", name, run, runs));
        if (result.status == Status::interrupted) return result;
        Case& ran = report_.cases.emplace_back(Case{name, scenario.rules, result, now() - began, replay_command(path)});
        ran.result.events = std::vector<Event>();
        ran.result.bodies.clear();
        for (const std::string& warning : result.warnings) {
            if (std::ranges::count(warnings_, warning) == 0 && warnings_.size() < warnings_max)
                warnings_.push_back(warning);
        }
        if (result.status == Status::passed && report_.cases.size() > detailed_cases_max)
            ran.result =
                RunResult{.fired = result.fired, .trace_hash = result.trace_hash, .ran_workers = result.ran_workers};
        if (result.status != Status::setup_error) tell(Progress::Kind::finished, case_summary(ran));
        if (result.status == Status::setup_error) stopped_ = true;
        if (result.status == Status::passed || report_.failure) return result;
        if (result.status == Status::failed || result.status == Status::quern_bug) {
            report_.failure = {
                .scenario = scenario, .result = result, .file = path, .replay_command = ran.replay_command};
            if (report_.failure->scenario.name.empty()) report_.failure->scenario.name = name;
            conclude(result.status, result.reason);
            if (origin != Origin::file) save_scenario();
            failure_is_new_ = origin != Origin::file;
        } else if (report_.status == Status::passed || result.status == Status::setup_error) {
            conclude(result.status, origin == Origin::fault_free ? result.reason : name + ": " + result.reason);
        }
        return result;
    }

    // Returns whether to go on.
    bool run_saved(const Scenario& base) {
        if (options_.directory.empty()) return true;
        Result<SavedScenarios> saved = read_saved_scenarios(options_.directory, base);
        if (!saved) {
            conclude(Status::setup_error, saved.error().detail);
            return false;
        }
        if (!saved->skipped.empty()) {
            report_.notes.push_back(fmt::format("Skipped {} with other commands, such as {}.",
                                                count_of(saved->skipped.size(), "saved scenario"), saved->skipped[0]));
        }
        for (auto& [path, scenario] : saved->matching) {
            if (is_over()) break;
            scenario.work_limit = std::max(scenario.work_limit, base.work_limit);
            const Status status = run_case(scenario, Origin::file, path).status;
            if (status == Status::passed || status == Status::interrupted || scenario.queues == base.queues) continue;
            report_.notes.push_back(fmt::format(
                "{} ran with its saved queues, which differ from this test's. If they are out of date, change or "
                "delete the file.",
                path));
        }
        return !is_over();
    }

    void run_generated(Scenario base) {
        base.name = "no-faults";
        base.rules.clear();
        const RunResult fault_free = run_case(base, Origin::fault_free);
        if (is_over()) return;
        const Generator generator(base, fault_free, options_.hangs);
        if (!generator.has_deliveries()) {
            return conclude(Status::inconclusive,
                            "no worker received a message; check that there is input in a queue that the workers poll");
        }
        for (const Scenario& scenario : generator.fixed()) {
            if (!is_over()) run_case(scenario, Origin::generated);
        }
        const std::optional<Duration> limit =
            options_.seeds ? options_.time_limit : options_.time_limit.value_or(default_time_limit);
        for (uint64_t i = 0; i < options_.seeds.value_or(UINT64_MAX) && !is_over(); ++i) {
            if (limit && now() - start_ >= *limit) {
                if (i == 0 && base.test.empty()) report_.notes.emplace_back(no_seeds_note);
                break;
            }
            run_case(generator.random(options_.first_seed + i), Origin::generated);
        }
        if (is_over()) return;
        for (std::string& gap : generator.gaps()) report_.notes.push_back(std::move(gap));
    }

    // Shrinks the failure, and measures how often it recurs.
    void study_failure() {
        Counterexample& failure = *report_.failure;
        if (failure_is_new_ && options_.shrink_limit > Duration::zero() && !failure.scenario.rules.empty())
            shrink(failure);
        const Instant deadline = now() + reruns_time_limit;
        while (failure.reruns < options_.reruns && !stopped_ && now() < deadline) {
            const RunResult result = run_once(
                failure.scenario, fmt::format("reproducing, run {} of {}", failure.reruns + 1, options_.reruns));
            if (stopped_) break;
            ++failure.reruns;
            if (result.status == Status::failed && result.check == failure.result.check) ++failure.reproduced;
        }
        const bool may_vary = failure.reproduced < failure.reruns || depends_on_timing(failure.scenario);
        if (!failure_is_new_ || failure.reruns == 0 || failure.result.trace_hash != 0 || !may_vary) return;
        failure.scenario.reproduced = failure.reproduced;
        failure.scenario.reruns = failure.reruns;
        save_scenario();
    }

    void shrink(Counterexample& failure) {
        tell(Progress::Kind::failure,
             fmt::format("Found a failure in {}: {}\n{}{}{}Shrinking it for up to {:.0f} s.", failure.scenario.name,
                         failure.result.reason, failure.result.details, short_timeline_text(failure),
                         failure.file.empty() ? "" : "Saved as " + failure.file + ". ",
                         seconds(options_.shrink_limit.ns)));
        const Instant deadline = now() + options_.shrink_limit;
        const Counterexample original = failure;
        const bool messages_shrink =
            shrink_scenario(failure, [&](const Scenario& candidate) -> std::optional<RunResult> {
                if (stopped_ || now() >= deadline) return std::nullopt;
                return run_once(candidate, fmt::format("shrinking, trying {} and {}",
                                                       count_of(candidate.messages.size(), "message"),
                                                       count_of(candidate.rules.size(), "fault")));
            });
        if (failure.scenario != original.scenario && !is_confirmed(failure)) {
            failure = original;
            if (!stopped_)
                report_.notes.emplace_back("The scenario was not shrunk: the smaller one could not be confirmed.");
            return;
        }
        failure.shrunk = true;
        if (!stopped_) report_.reason = failure.result.reason;
        if (!messages_shrink) {
            report_.notes.emplace_back(
                "No message was removed: with less input the check fails even without faults. It should expect only "
                "the messages that were sent.");
        }
        save_scenario();
    }

    // Shrinking takes shortcuts, and may slip from the worker's bug to a failure that only they cause.
    bool is_confirmed(const Counterexample& failure) {
        if (!options_.confirm_next) return true;
        if (stopped_) return false;
        options_.confirm_next();
        const RunResult result = run_once(failure.scenario, "confirming the shrunk scenario");
        return result.status == Status::failed && result.check == failure.result.check;
    }

    void save_scenario() {
        if (options_.directory.empty() || save_failed_) return;
        Counterexample& failure = *report_.failure;
        const std::string path =
            failure.file.empty() ? unused_scenario_path(options_.directory, failure.scenario) : failure.file;
        const std::string text = scenario_text(failure.scenario);
        // A file that cannot be read back would make every later test in this directory fail.
        const Result<void> saved =
            parse_scenario(text, path).and_then([&](const Scenario&) { return save_file(path, text); });
        if (!saved) {
            save_failed_ = true;
            report_.notes.push_back("The scenario was not saved: " + saved.error().detail);
            return;
        }
        failure.file = path;
        failure.replay_command = report_.cases.back().replay_command = replay_command(path);
    }

    void save_page() {
        Counterexample& failure = *report_.failure;
        if (failure.file.empty()) return;
        const std::string path = std::filesystem::path(failure.file).replace_extension(".html").string();
        if (const Result<void> saved = save_file(path, timeline_page(failure)); !saved) {
            report_.notes.push_back("The timeline was not saved: " + saved.error().detail);
            return;
        }
        failure.page = path;
    }

    Report finish() {
        const auto has_fired = [](const Case& ran) { return std::ranges::count(ran.result.fired, true) > 0; };
        const auto tested_workers = [&](const Case& ran) { return has_fired(ran) && ran.result.ran_workers; };
        if (report_.status == Status::passed && std::ranges::none_of(report_.cases, tested_workers)) {
            conclude(Status::inconclusive,
                     std::ranges::any_of(report_.cases, has_fired)
                         ? "the producer exited at its fault, so the workers and checks did not run"
                         : "the check passed, but no fault fired");
        }
        if (report_.status == Status::passed || report_.status == Status::inconclusive)
            report_.notes.insert(report_.notes.begin(), warnings_.begin(), warnings_.end());
        report_.took = now() - start_;
        return std::move(report_);
    }

    const ExploreOptions& options_;
    const RunFunction& run_;
    const ProgressFunction& progress_;
    Instant start_;
    Report report_;
    std::vector<std::string> warnings_;
    bool stopped_ = false;  // further runs would be pointless
    bool failure_is_new_ = false;
    bool save_failed_ = false;
};

}  // namespace

Report explore(const ExploreOptions& options, const Scenario& base, const RunFunction& run,
               const ProgressFunction& progress) {
    return Exploration(options, run, progress).explore(base);
}

Report replay(const ExploreOptions& options, const Scenario& scenario, const std::string& path, const RunFunction& run,
              const ProgressFunction& progress) {
    return Exploration(options, run, progress).replay(scenario, path);
}

}  // namespace quern::harness::consumer
