#include "harness/workers/confirmation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "system/base/duration_text.h"

namespace quern::harness::workers {

namespace {

using consumer::Status;

// How long the workers may keep running after the drain, in eighths of the settle limit.
constexpr std::array<int64_t, 4> linger_eighths = {0, 1, 3, 6};
constexpr uint32_t linger_step_max = linger_eighths.size() - 1;
// The longest wait in real time, in settle limits.
constexpr int64_t real_wait_settle_limits = 4;
constexpr Duration learnt_work_limit_max = Duration::seconds(60);
constexpr int learning_runs_max = 5;
// A race may not recur at once.
constexpr int race_confirmations_max = 3;

std::string rounded_duration(Duration length) { return typed_duration((length.to_milliseconds() + 50) / 100 * 100); }

size_t fired_count(const Attempt& attempt) {
    return static_cast<size_t>(std::ranges::count(attempt.result.fired, true));
}

bool has_failed_check(const Attempt& attempt) {
    return attempt.result.status == Status::failed && attempt.result.check != gateway::stuck_check;
}

bool has_action(const consumer::Scenario& scenario, consumer::ActionKind kind) {
    return std::ranges::any_of(scenario.rules, [kind](const consumer::Rule& rule) { return rule.action.kind == kind; });
}

}  // namespace

Confirmation::Confirmation(const ConfirmationOptions& options, AttemptFunction attempt, AnnounceFunction announce)
    : options_(options), attempt_(std::move(attempt)), announce_(std::move(announce)) {}

consumer::RunResult Confirmation::run(const consumer::Scenario& scenario) {
    Attempt fast = run_fast(scenario);
    // Once the consumer is known to be faulty, shrinking and reproducing need not wait.
    if (has_confirmed_failure_ || !options_.confirms) return std::move(fast.result);
    // Without faults the likely cause is work in the background, and a short wait for it makes all later runs faster.
    while (has_failed_check(fast) && scenario.rules.empty() && linger_step_ + 1 < linger_step_max) {
        linger_longer();
        fast = run_fast(scenario);
    }
    if (fast.result.status != Status::failed) return std::move(fast.result);
    consumer::RunResult result = confirm(scenario, std::move(fast));
    has_confirmed_failure_ = result.status == Status::failed;
    return result;
}

Attempt Confirmation::attempt(consumer::Scenario scenario, const gateway::Patience& patience) {
    scenario.work_limit = std::max(scenario.work_limit, work_limit_);
    Attempt made = attempt_(scenario, patience);
    if (made.result.status == Status::passed && scenario.rules.empty())
        poison_messages_.insert(made.observed.unfinished.begin(), made.observed.unfinished.end());
    return made;
}

Attempt Confirmation::run_fast(const consumer::Scenario& scenario) {
    for (int runs = 1;; ++runs) {
        Attempt made = attempt(scenario, {.linger = linger(linger_step_)});
        const bool raised = learn_work_limit(scenario, made.observed);
        if (made.result.status != Status::inconclusive || runs == learning_runs_max) return made;
        if (!raised && !(made.observed.sent_after_stop && linger_longer())) return made;
    }
}

// Returns true if the limit has risen.
bool Confirmation::learn_work_limit(const consumer::Scenario& scenario, const gateway::Observations& observed) {
    if (!options_.learns_work_limit || (!scenario.rules.empty() && !observed.work_outlasted)) return false;
    const Duration work = observed.still_silent ? std::max(observed.work, options_.settle_limit) : observed.work;
    const Duration wanted = std::min(work * 3 / 2, learnt_work_limit_max);
    if (wanted <= std::max(scenario.work_limit, work_limit_)) return false;
    work_limit_ = wanted;
    return true;
}

consumer::RunResult Confirmation::confirm(const consumer::Scenario& scenario, Attempt failure) {
    // Skipped time does not end a poll loop, but the worker may only be backing off.
    if (failure.observed.stopped_polling) {
        announce_(fmt::format("{}: {}. Running it again, in case the worker is only backing off.", scenario.name,
                              failure.result.reason));
        failure = attempt(scenario, {.linger = linger(linger_step_), .allows_backoff = true});
        if (failure.result.status != Status::failed || failure.observed.stopped_polling)
            return std::move(failure.result);
    }
    std::pair<consumer::MessageName, Duration> longest;
    for (const auto& [name, skip] : failure.observed.skips) {
        if (skip > longest.second && !poison_messages_.contains(name)) longest = {name, skip};
    }
    const Duration limit = real_wait_max(scenario);
    const Duration margin = limit / 16;
    if (longest.second > limit + margin) {
        consumer::RunResult& result = failure.result;
        result.status = Status::inconclusive;
        result.check.clear();
        result.reason += fmt::format(
            "; skipped time may be the cause, and the time until {} returns ({}) is too long to wait for; shorten the "
            "visibility timeout to {}, raise --settle-limit, or trust skipped time with --no-confirm",
            longest.first.to_string(), rounded_duration(longest.second), rounded_duration(limit));
        return std::move(result);
    }
    // A run ends when its queues are drained, so a generous wait costs nothing unless a message is never deleted.
    const Duration wait = poison_messages_.empty() ? limit : std::max(longest.second, options_.settle_limit);
    const gateway::Patience patience{
        .real_wait = wait + margin, .linger = linger(linger_step_max), .allows_backoff = true};
    announce_(fmt::format("{}: {}. Confirming this in real time, which takes {} s or more.", scenario.name,
                          failure.result.reason, (longest.second + patience.linger).to_milliseconds() / 1000));
    Attempt patient = repeat_patiently(scenario, failure, patience);
    if (patient.result.status != Status::passed) return std::move(patient.result);
    learn_work_limit(scenario, patient.observed);
    const bool skipped = longest.second > Duration::zero();
    if (!skipped || linger_step_ == 0) linger_longer();
    if (skipped) {
        notes_.insert(
            "A run failed with skipped time, but passed in real time. If the worker's own locks expire, shorter locks "
            "and a shorter --visibility make the test faster.");
    }
    return std::move(patient.result);
}

Attempt Confirmation::repeat_patiently(const consumer::Scenario& scenario, const Attempt& failure,
                                       gateway::Patience patience) {
    const bool races = has_action(scenario, consumer::ActionKind::overlap);
    const bool pauses = races || has_action(scenario, consumer::ActionKind::expire);
    for (int runs = 1;; ++runs) {
        Attempt made = attempt(scenario, patience);
        if (made.result.status != Status::passed || runs == race_confirmations_max) return made;
        // A client whose timeout is shorter than the lease cannot be paused by holding its call in real time.
        const bool gave_up = pauses && !patience.skips_pauses && fired_count(made) < fired_count(failure);
        if (!gave_up && !races) return made;
        patience.skips_pauses |= gave_up;
    }
}

Duration Confirmation::linger(uint32_t step) const { return options_.settle_limit * linger_eighths.at(step) / 8; }

// Returns false at the longest wait.
bool Confirmation::linger_longer() {
    if (linger_step_ == linger_step_max) return false;
    ++linger_step_;
    return true;
}

Duration Confirmation::real_wait_max(const consumer::Scenario& scenario) const {
    return gateway::raised_settle_limit(options_.settle_limit, std::max(scenario.work_limit, work_limit_)) *
           real_wait_settle_limits;
}

}  // namespace quern::harness::workers
