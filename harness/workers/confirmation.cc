#include "harness/workers/confirmation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "harness/workers/state_difference.h"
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
constexpr Duration negligible_skip = Duration::milliseconds(500);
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

consumer::Scenario without_faults(consumer::Scenario scenario) {
    scenario.name.clear();
    scenario.rules.clear();
    scenario.delivery = consumer::Delivery::serial;
    scenario.seed = 1;
    scenario.reproduced = scenario.reruns = 0;
    return scenario;
}

consumer::RunResult as_reference_failure(consumer::RunResult result) {
    if (result.status == Status::failed) result.reason = "in the run without faults, " + result.reason;
    result.fired.clear();
    return result;
}

Attempt unconfirmed(Attempt failure, const std::string& why) {
    consumer::RunResult& result = failure.result;
    result.status = Status::inconclusive;
    result.check.clear();
    result.reason += fmt::format(
        "; skipped time may be the cause, and {}, raise --settle-limit, or trust skipped time with --no-confirm", why);
    result.is_final = true;
    return failure;
}

void compare_with_reference(const std::string& expected, Attempt& made) {
    consumer::RunResult& result = made.result;
    if (result.status != Status::passed || made.ended_early) return;
    const StateDifference difference = compare_states(expected, made.state);
    if (difference.empty()) return;
    result.status = Status::failed;
    result.check = "state";
    result.reason = fmt::format("the state has {}, compared with a run without faults", difference.summary());
    result.details = difference.lines();
    if (!difference.missing.empty() && !difference.extra.empty())
        result.details += "If the lines differ only in generated IDs or times, leave those out of --state.\n";
}

bool has_action(const consumer::Scenario& scenario, consumer::ActionKind kind) {
    return std::ranges::any_of(scenario.rules, [kind](const consumer::Rule& rule) { return rule.action.kind == kind; });
}

}  // namespace

Confirmation::Confirmation(const ConfirmationOptions& options, AttemptFunction attempt, AnnounceFunction announce)
    : options_(options), attempt_(std::move(attempt)), announce_(std::move(announce)) {}

consumer::RunResult Confirmation::run(const consumer::Scenario& scenario) {
    const consumer::Scenario plain = without_faults(scenario);
    if (!scenario.state.empty() && !references_.contains(consumer::scenario_text(plain))) {
        consumer::Scenario named = plain;
        named.name = scenario.name;
        consumer::RunResult first = find_reference(plain).result;
        if (named == scenario) return first;
        if (first.status != Status::passed) return as_reference_failure(std::move(first));
    }
    return decide(scenario).result;
}

Attempt Confirmation::decide(const consumer::Scenario& scenario) {
    Attempt fast = run_fast(scenario);
    // Once the consumer is known to be faulty, shrinking and reproducing need not wait.
    if (has_confirmed_failure_ || !options_.confirms) return fast;
    // Without faults the likely cause is work in the background, and a short wait for it makes all later runs faster.
    while (has_failed_check(fast) && scenario.rules.empty() && linger_step_ + 1 < linger_step_max) {
        linger_longer();
        fast = run_fast(scenario);
    }
    if (fast.result.status != Status::failed) return fast;
    if (fast.result.check == gateway::hang_check) {  // it was waited for in real time
        has_confirmed_failure_ = true;
        return fast;
    }
    announce_(fmt::format("Suspected a failure: {}", fast.result.reason));
    // The reference was stopped early too.
    const consumer::Scenario plain = without_faults(scenario);
    const auto reference = references_.find(consumer::scenario_text(plain));
    if (reference != references_.end() && !reference->second.is_final) {
        const std::string before = std::move(reference->second.state);
        references_.erase(reference);
        Attempt verified = verify_reference(plain, {.state = before}, linger_step_max);
        if (verified.result.status != Status::passed) return {as_reference_failure(std::move(verified.result))};
        if (verified.state != before) fast = run_fast(scenario);
        if (fast.result.status != Status::failed) return fast;
    }
    Attempt confirmed = confirm(scenario, std::move(fast));
    has_confirmed_failure_ = confirmed.result.status == Status::failed;
    return confirmed;
}

Attempt Confirmation::find_reference(const consumer::Scenario& plain) {
    Attempt first = decide(plain);
    if (first.result.check == state_command_check) first.result.status = Status::setup_error;
    if (first.result.status != Status::passed) return first;
    if (!has_confirmed_failure_) return verify_reference(plain, std::move(first), linger_step_ + 1);
    references_[consumer::scenario_text(plain)] = {first.state};
    return first;
}

// Keeps the known state if a longer wait after the drain does not change it. A new state must occur twice.
Attempt Confirmation::verify_reference(const consumer::Scenario& plain, Attempt known, uint32_t step) {
    step = std::min(step, linger_step_max);
    for (;; ++step) {
        const uint32_t usual_step = std::exchange(linger_step_, step);
        Attempt longer = decide(plain);
        if (longer.result.status != Status::passed) return longer;
        if (compare_states(known.state, longer.state).empty()) {
            if (linger_step_ == step) linger_step_ = usual_step;
            break;
        }
        known = decide(plain);
        if (known.result.status != Status::passed) return known;
        const StateDifference difference = compare_states(longer.state, known.state);
        if (difference.empty()) break;
        if (step < linger_step_max && difference.missing.size() != difference.extra.size()) continue;
        known.result.status = Status::inconclusive;
        known.result.reason = "--state differs between two runs without faults; leave out times and generated IDs";
        known.result.is_final = true;
        known.result.details = difference.lines();
        return known;
    }
    references_[consumer::scenario_text(plain)] = {known.state, step == linger_step_max};
    if (known.state.empty()) notes_.insert("--state printed nothing after the run without faults.");
    return known;
}

Attempt Confirmation::attempt(consumer::Scenario scenario, const gateway::Patience& patience) {
    const auto reference = references_.find(consumer::scenario_text(without_faults(scenario)));
    scenario.work_limit = std::max(scenario.work_limit, work_limit_);
    Attempt made = attempt_(scenario, patience);
    if (reference != references_.end()) compare_with_reference(reference->second.state, made);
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

Attempt Confirmation::confirm(const consumer::Scenario& scenario, Attempt failure) {
    // Skipped time does not end a poll loop, but the worker may only be backing off.
    if (failure.observed.stopped_polling) {
        announce_("Running it again, in case the worker is only backing off.");
        failure = attempt(scenario, {.linger = linger(linger_step_), .allows_backoff = true});
        if (failure.result.status != Status::failed || failure.observed.stopped_polling) return failure;
    }
    const auto [name, skip] = longest_skip(failure, false);
    const Duration limit = real_wait_max(scenario);
    const Duration margin = limit / 16;
    if (skip > limit + margin) {
        return unconfirmed(std::move(failure),
                           fmt::format("the time until {} returns ({}) is too long to wait for; shorten the visibility "
                                       "timeout to {}",
                                       name.to_string(), rounded_duration(skip), rounded_duration(limit)));
    }
    const bool is_unfinished = longest_skip(failure, true).second > Duration::zero();
    if (is_unfinished && has_outlasted_wait_)
        return unconfirmed(std::move(failure), "an earlier run has outlasted the wait; shorten the worker's locks");
    // A run ends when its queues are drained, so a generous wait costs nothing unless a message is never deleted.
    const Duration wait = poison_messages_.empty() || is_unfinished ? limit : std::max(skip, options_.settle_limit);
    const gateway::Patience patience{
        .real_wait = wait + margin, .linger = linger(linger_step_max), .allows_backoff = true};
    announce_(fmt::format("Confirming it in real time, which takes {} s or more.",
                          (skip + patience.linger).to_milliseconds() / 1000));
    Attempt patient = repeat_patiently(scenario, failure, patience);
    if (patient.result.status == Status::failed) return excuse_outlasted_wait(scenario, std::move(patient), wait);
    if (patient.result.status == Status::passed) learn_from_pass(scenario, patient, skip > Duration::zero());
    return patient;
}

// Leaves out the messages that are never finished even without faults.
std::pair<consumer::MessageName, Duration> Confirmation::longest_skip(const Attempt& made, bool only_unfinished) const {
    std::pair<consumer::MessageName, Duration> longest;
    for (const auto& [name, skip] : made.observed.skips) {
        if (only_unfinished && !made.observed.unfinished.contains(name)) continue;
        if (skip > longest.second && !poison_messages_.contains(name)) longest = {name, skip};
    }
    return longest;
}

// After its wait a confirming run skips time again. From outside, a lock that outlasts the wait looks like one that never
// expires.
Attempt Confirmation::excuse_outlasted_wait(const consumer::Scenario& scenario, Attempt patient, Duration wait) {
    if (scenario.rules.empty() || longest_skip(patient, true).second < negligible_skip) return patient;
    // No fault is to blame for what also happens without one. This run also shows the poison messages to a replay.
    Attempt plain = run_fast(without_faults(scenario));
    if (plain.result.status == Status::interrupted) return plain;
    const auto [name, skip] = longest_skip(patient, true);
    if (plain.result.check == patient.result.check || skip < negligible_skip) return patient;
    has_outlasted_wait_ = true;
    return unconfirmed(std::move(patient),
                       fmt::format("{} was still unfinished after {} of real time; that is a bug unless the worker has "
                                   "a lock that expires later; shorten the lock and the visibility timeout",
                                   name.to_string(), rounded_duration(wait)));
}

void Confirmation::learn_from_pass(const consumer::Scenario& scenario, const Attempt& patient, bool skipped) {
    learn_work_limit(scenario, patient.observed);
    if (!skipped || linger_step_ == 0) linger_longer();
    notes_.insert(skipped
                      ? "A run failed with skipped time, but passed in real time. If the worker's own locks expire, "
                        "shorter locks and a shorter --visibility make the test faster."
                      : "A run failed, but passed when the workers ran on after the drain. They may work in the "
                        "background, or the failure may depend on timing.");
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
