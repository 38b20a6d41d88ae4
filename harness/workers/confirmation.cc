#include "harness/workers/confirmation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "harness/consumer/report.h"
#include "harness/workers/state_difference.h"
#include "system/base/duration_text.h"

namespace quern::harness::workers {

namespace {

using consumer::Status;

// How long the workers may keep running after the drain, in eighths of the settle limit.
constexpr std::array<int64_t, 6> linger_eighths = {0, 1, 3, 6, 12, 24};
constexpr uint32_t linger_step_max = linger_eighths.size() - 1;
constexpr uint32_t confirming_step_min = 3;
// The longest wait in real time, in settle limits.
constexpr int64_t real_wait_settle_limits = 4;
constexpr Duration learnt_work_limit_max = Duration::seconds(60);
constexpr Duration negligible_skip = Duration::milliseconds(500);
constexpr int learning_runs_max = 5;
// A race may not recur at once.
constexpr int race_confirmations_max = 3;
// A shortcut or the relay is taken for the cause of a failure that recurs so often with it.
constexpr int control_runs = 2;
constexpr std::string_view state_check = "state";
constexpr std::string_view background_note =
    "A run failed, but passed when the workers ran on after the drain. They may work in the background, or the failure "
    "may depend on timing.";

std::string rounded_duration(Duration length) { return typed_duration((length.to_milliseconds() + 50) / 100 * 100); }

size_t fired_count(const Attempt& attempt) {
    return static_cast<size_t>(std::ranges::count(attempt.result.fired, true));
}

bool has_failed_check(const Attempt& attempt) {
    return attempt.result.status == Status::failed && attempt.result.check != gateway::stuck_check;
}

// These failures are waited for in real time, before the workers are stopped. Skipped time cannot keep a client from
// timing out, but it can expire a lease under a worker, which may then wait for something that takes real time.
bool needs_no_confirmation(const Attempt& failure) {
    if (failure.result.check == gateway::hang_check) return true;
    return failure.observed.stopped_polling && failure.observed.skipped < negligible_skip;
}

bool has_passed(const Attempt& attempt) { return attempt.result.status == Status::passed; }

// False also for a run that could not be made.
bool went_wrong(const Attempt& attempt) {
    return attempt.result.status == Status::failed || attempt.result.status == Status::inconclusive;
}

bool has_unused_dependency(const consumer::Scenario& scenario, const Attempt& attempt) {
    return std::ranges::any_of(scenario.dependencies, [&attempt](const std::string& variable) {
        return std::ranges::count(attempt.result.events, variable, &consumer::Event::point) == 0;
    });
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

Attempt undecided(Attempt made, std::string reason) {
    made.result.status = Status::inconclusive;
    made.result.check.clear();
    made.result.reason = std::move(reason);
    made.result.is_final = true;
    return made;
}

Attempt unconfirmed(Attempt failure, const std::string& why) {
    std::string reason = fmt::format(
        "{}; skipped time may be the cause, and {}, raise --settle-limit, or trust skipped time with --no-confirm",
        failure.result.reason, why);
    return undecided(std::move(failure), std::move(reason));
}

Attempt relay_problem(Attempt relayed) {
    relayed.result.details =
        "The relay changes the host and port in the variable. A password in .pgpass then does not match: put it in the "
        "address or in PGPASSWORD.\n"
        "If the driver requires TLS by default, put sslmode=require or sslmode=disable in the address. A certificate "
        "must be valid for localhost or 127.0.0.1.\n";
    return undecided(std::move(relayed),
                     "the workers work when they connect directly, but not through the relay of --dependency");
}

Attempt compared_with(const std::string& expected, Attempt made) {
    consumer::RunResult& result = made.result;
    if (result.status != Status::passed || !result.ran_workers) return made;
    const StateDifference difference = compare_states(expected, made.state);
    if (difference.empty()) return made;
    result.details = difference.lines();
    // Numbered lines are how a state shows the order of work, which only a FIFO queue promises.
    const Renumbering renumbering = find_renumbering(expected, made.state);
    const bool has_order = std::ranges::any_of(result.queues, &consumer::QueueFacts::fifo);
    if (renumbering == Renumbering::gaps || (renumbering == Renumbering::reordered && !has_order)) {
        return undecided(std::move(made),
                         "the state differs only in numbers that look like IDs from a sequence, which a rollback or a "
                         "redelivery changes in a correct worker too; leave them out of --state");
    }
    result.status = Status::failed;
    result.check = state_check;
    result.reason = fmt::format("the state has {}, compared with a run without faults", difference.summary());
    if (!difference.missing.empty() && !difference.extra.empty())
        result.details += "If the lines differ only in generated IDs or times, leave those out of --state.\n";
    return made;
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
    const bool was_confirmed = has_confirmed_failure_;
    if (std::exchange(confirms_next_, false)) has_confirmed_failure_ = false;
    consumer::RunResult result = decide(scenario).result;
    has_confirmed_failure_ |= was_confirmed;
    return result;
}

Attempt Confirmation::decide(const consumer::Scenario& scenario) {
    Attempt fast = run_fast(scenario);
    // Once the consumer is known to be faulty, shrinking and reproducing need not wait.
    if (has_confirmed_failure_) return fast;
    if (!passes_without_faults_) fast = try_without_faults(scenario, std::move(fast));
    if (fast.result.status != Status::failed || !options_.confirms) return fast;
    if (needs_no_confirmation(fast)) {
        has_confirmed_failure_ = true;
        return fast;
    }
    announce_(fmt::format("Suspected a failure: {}", fast.result.reason));
    Attempt confirmed = confirm(scenario, fast);
    const bool has_reference = references_.contains(consumer::scenario_text(without_faults(scenario)));
    const bool rests_on_state = fast.result.check == state_check || confirmed.result.check == state_check;
    if (went_wrong(confirmed) && has_reference && rests_on_state) {
        const uint32_t step = reference_step_needed(scenario, fast, confirmed);
        // This recurs at most once for each step of the wait.
        if (const std::optional<Attempt> corrected = correct_reference(without_faults(scenario), step))
            return has_passed(*corrected) ? decide(scenario) : Attempt{as_reference_failure(corrected->result)};
    }
    has_confirmed_failure_ = confirmed.result.status == Status::failed;
    return confirmed;
}

// Looks for the causes that need no fault: the early stop, and the relay.
Attempt Confirmation::try_without_faults(const consumer::Scenario& scenario, Attempt fast) {
    const bool suspects_stop = options_.confirms && has_failed_check(fast);
    const bool suspects_relay = !scenario.dependencies.empty() && !has_checked_relay_ && went_wrong(fast);
    if (!suspects_stop && !suspects_relay) return fast;
    const consumer::Scenario plain = without_faults(scenario);
    Attempt control = scenario.rules.empty() ? fast : run_fast(plain);
    if (suspects_stop && has_failed_check(control) && learn_linger(plain, 1)) {
        notes_.emplace(background_note);
        return run_fast(scenario);
    }
    if (!suspects_relay || !went_wrong(control)) return fast;
    return blame_relay(plain, std::move(control)).value_or(std::move(fast));
}

// Returns the verdict if the workers get further without the relay.
std::optional<Attempt> Confirmation::blame_relay(const consumer::Scenario& plain, Attempt relayed) {
    has_checked_relay_ = true;
    announce_("Running it without the relay, in case that is the cause.");
    // If all calls got through, the difference may be chance. If not, background work must not hide it.
    const bool is_cut_off = has_unused_dependency(plain, relayed);
    const gateway::Patience bypass{.linger = linger(linger_step_), .bypasses_relay = true};
    for (int controls = 0;; ++controls) {
        Attempt direct = attempt(plain, bypass);
        if (is_cut_off && has_failed_check(direct) && has_failed_check(relayed) && options_.confirms)
            direct = attempt(plain, {.linger = linger(confirming_step()), .bypasses_relay = true});
        if (!has_passed(direct) && (!has_failed_check(direct) || has_failed_check(relayed))) return std::nullopt;
        if (is_cut_off || controls == control_runs) return relay_problem(std::move(relayed));
        relayed = run_fast(plain);
        if (!went_wrong(relayed)) return std::nullopt;
    }
}

Attempt Confirmation::find_reference(const consumer::Scenario& plain) {
    Attempt first = decide(plain);
    if (first.result.check == state_command_check) first.result.status = Status::setup_error;
    if (!has_passed(first)) return first;
    if (has_confirmed_failure_) {
        references_[consumer::scenario_text(plain)] = {first.state};
        return first;
    }
    Attempt known = verify_reference(plain, std::move(first), linger_step_ + 1);
    // Workers that swallow their errors leave the same state in every run if they cannot connect.
    if (has_passed(known) && has_unused_dependency(plain, known) && !std::exchange(has_checked_relay_, true) &&
        attempt(plain, {.linger = linger(linger_step_), .bypasses_relay = true}).result.check == state_check) {
        return relay_problem(std::move(known));
    }
    return require_change(plain, std::move(known));
}

// A state that the workers do not change is the same after every fault, whatever they do.
Attempt Confirmation::require_change(const consumer::Scenario& plain, Attempt known) {
    if (!has_passed(known) || !known.state_before || !compare_states(*known.state_before, known.state).empty())
        return known;
    // Background work may not have begun.
    if (known.state_errors.empty() && options_.confirms) {
        if (std::optional<Attempt> corrected = correct_reference(plain, linger_step_max)) return std::move(*corrected);
    }
    references_.erase(consumer::scenario_text(plain));
    known.result.details = known.state_errors.empty() ? "" : "--state also printed: " + known.state_errors + "\n";
    return undecided(std::move(known),
                     "--state prints the same before and after a run without faults; print what the workers write, and "
                     "reset it with --setup");
}

// The reference was stopped early too. Returns the wait after the drain that rules this out as the cause.
uint32_t Confirmation::reference_step_needed(const consumer::Scenario& scenario, const Attempt& fast,
                                             const Attempt& patient) const {
    const Reference& reference = references_.at(consumer::scenario_text(without_faults(scenario)));
    const bool is_settled = compare_states(fast.state, patient.state).empty();
    // These are signs of work that is slower than the reference was.
    if (!is_settled && !consumer::depends_on_timing(scenario)) return linger_step_max;
    if (patient.observed.background_work && !reference.background_work) return linger_step_max;
    // Messages that came after the faults were handled as in the reference, and had no more time than there. The long
    // wait of the confirming run has changed nothing about them, so it would change nothing in the reference.
    const bool has_control = is_settled && patient.result.status == Status::failed && fast.observed.has_late_input &&
                             fast.observed.running <= reference.running;
    return has_control && !works_in_background_ && !patient.observed.background_work ? 0 : confirming_step();
}

// Returns nothing if the reference stands, and otherwise the last run without faults.
std::optional<Attempt> Confirmation::correct_reference(const consumer::Scenario& plain, uint32_t step) {
    const auto reference = references_.find(consumer::scenario_text(plain));
    if (step <= reference->second.linger_step) return std::nullopt;
    announce_(fmt::format("Repeating the run without faults, which takes {} s or more.",
                          linger(step).to_milliseconds() / 1000));
    const std::string before = std::move(reference->second.state);
    references_.erase(reference);
    const uint32_t usual_step = linger_step_;
    Attempt verified = verify_reference(plain, {.state = before}, step);
    if (!has_passed(verified)) return verified;
    if (compare_states(before, verified.state).empty()) return std::nullopt;
    const uint32_t enough = std::exchange(linger_step_, usual_step);
    if (!learn_linger(plain, enough - 1)) linger_step_ = enough;
    return verified;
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
            known.observed = std::move(longer.observed);
            known.state_before = std::move(longer.state_before);
            break;
        }
        works_in_background_ = true;
        known = decide(plain);
        if (known.result.status != Status::passed) return known;
        const StateDifference difference = compare_states(longer.state, known.state);
        if (difference.empty()) break;
        if (step < linger_step_max && difference.missing.size() != difference.extra.size()) continue;
        known.result.details = difference.lines();
        return undecided(std::move(known),
                         "--state differs between two runs without faults; leave out times and generated IDs");
    }
    references_[consumer::scenario_text(plain)] = {known.state, step, known.observed.running,
                                                   known.observed.background_work};
    return known;
}

Attempt Confirmation::attempt(consumer::Scenario scenario, const gateway::Patience& patience) {
    const auto reference = references_.find(consumer::scenario_text(without_faults(scenario)));
    scenario.work_limit = std::max(scenario.work_limit, work_limit_);
    Attempt made = attempt_(scenario, patience);
    if (reference != references_.end()) made = compared_with(reference->second.state, std::move(made));
    if (has_passed(made) && scenario.rules.empty() && !patience.bypasses_relay) {
        passes_without_faults_ = true;
        poison_messages_.insert(made.observed.unfinished.begin(), made.observed.unfinished.end());
    }
    return made;
}

Attempt Confirmation::run_fast(const consumer::Scenario& scenario) {
    const bool allows_backoff = options_.confirms && !has_confirmed_failure_ && !scenario.rules.empty();
    for (int runs = 1;; ++runs) {
        Attempt made = attempt(scenario, {.linger = linger(linger_step_), .allows_backoff = allows_backoff});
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
    const gateway::Patience patience = patience_for(failure, skip, wait + margin);
    announce_(fmt::format("Confirming it in real time, which takes {} s or more.",
                          (skip + patience.linger).to_milliseconds() / 1000));
    Attempt patient = repeat_patiently(scenario, failure, patience);
    if (has_passed(patient)) return explain_pass(scenario, std::move(failure), std::move(patient));
    if (patient.result.status != Status::failed) return patient;
    if (is_unfinished && !scenario.rules.empty() && !patient.observed.stopped_polling) {
        patient.result.details += fmt::format("If a lock of the worker lasts longer than {}, raise --settle-limit.\n",
                                              rounded_duration(wait));
    }
    if (has_failed_check(patient) && (!passes_without_faults_ || works_in_background_)) {
        notes_.insert(
            fmt::format("The workers ran on for {} after the drain. If their background work takes longer, "
                        "raise --settle-limit.",
                        rounded_duration(patience.linger)));
    }
    return excuse_outlasted_wait(scenario, std::move(patient), wait);
}

gateway::Patience Confirmation::patience_for(const Attempt& failure, Duration skip, Duration wait) const {
    const Duration longest = linger(linger_step_max);
    gateway::Patience patience{
        .real_wait = wait, .linger = linger(confirming_step()), .allows_backoff = true, .recovery = longest};
    // Background work may have leases and backoff of its own, and the gateway does not see all of it.
    if (works_in_background_) patience.linger = std::max(patience.linger, longest - skip);
    // Until a run has passed, nothing shows how long the work takes.
    if (!passes_without_faults_ && has_failed_check(failure) && failure.result.check != state_command_check)
        patience.linger = longest;
    return patience;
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

// A failure that did not recur is dismissed only if there is evidence that a shortcut caused it.
Attempt Confirmation::explain_pass(const consumer::Scenario& scenario, Attempt failure, Attempt patient) {
    learn_work_limit(scenario, patient.observed);
    if (scenario.rules.empty() && has_failed_check(failure) && learn_linger(scenario, linger_step_max)) {
        notes_.emplace(background_note);
        return patient;
    }
    const bool met_faults = fired_count(patient) > 0 || fired_count(failure) == 0;
    const bool stopped_work = has_failed_check(failure) && (works_in_background_ || patient.observed.background_work);
    if (met_faults && !stopped_work && !is_wronged_by_shortcuts_)
        is_wronged_by_shortcuts_ = always_fails_fast(scenario);
    if (!met_faults || !(stopped_work || is_wronged_by_shortcuts_)) {
        std::string reason = fmt::format(
            "{}; {}", failure.result.reason,
            met_faults
                ? "this did not recur in real time, and not reliably with skipped time either, so it may be a race"
                : "this could not be confirmed, because the fault did not fire again");
        failure.result.details += consumer::short_timeline_text({.scenario = scenario, .result = failure.result});
        return undecided(std::move(failure), std::move(reason));
    }
    const bool skipped = longest_skip(failure, false).second > Duration::zero();
    if (!skipped || linger_step_ == 0) linger_longer();
    notes_.emplace(skipped && !stopped_work
                       ? "A run failed with skipped time, but passed in real time. If the worker's own locks expire, "
                         "shorter locks and a shorter --visibility make the test faster."
                       : background_note);
    return patient;
}

bool Confirmation::always_fails_fast(const consumer::Scenario& scenario) {
    for (int runs = 0; runs < control_runs; ++runs) {
        if (run_fast(scenario).result.status != Status::failed) return false;
    }
    return true;
}

// Returns the first run that does not pass, or else the one in which the most faults fired.
Attempt Confirmation::repeat_patiently(const consumer::Scenario& scenario, const Attempt& failure,
                                       gateway::Patience patience) {
    const bool pauses =
        has_action(scenario, consumer::ActionKind::overlap) || has_action(scenario, consumer::ActionKind::expire);
    Attempt best;
    for (int runs = 0; runs < race_confirmations_max; ++runs) {
        Attempt made = attempt(scenario, patience);
        const bool missed = fired_count(made) < fired_count(failure);
        if (!has_passed(made) || (!missed && !consumer::depends_on_timing(scenario))) return made;
        // A client whose timeout is shorter than the lease cannot be paused by holding its call in real time.
        patience.skips_pauses |= pauses && missed;
        if (fired_count(made) >= fired_count(best)) best = std::move(made);
    }
    return best;
}

Duration Confirmation::linger(uint32_t step) const { return options_.settle_limit * linger_eighths.at(step) / 8; }

// Returns false at the longest wait.
bool Confirmation::linger_longer() {
    if (linger_step_ == linger_step_max) return false;
    ++linger_step_;
    return true;
}

// Keeps the shortest longer wait with which the scenario passes, since every later run pays for it.
bool Confirmation::learn_linger(const consumer::Scenario& plain, uint32_t last_step) {
    const uint32_t usual_step = linger_step_;
    while (linger_step_ < last_step && linger_longer()) {
        if (!has_passed(run_fast(plain))) continue;
        works_in_background_ = true;
        return true;
    }
    linger_step_ = usual_step;
    return false;
}

// Well above the wait that the workers usually need.
uint32_t Confirmation::confirming_step() const {
    return std::clamp(linger_step_ + 2, confirming_step_min, linger_step_max);
}

Duration Confirmation::real_wait_max(const consumer::Scenario& scenario) const {
    return gateway::raised_settle_limit(options_.settle_limit, std::max(scenario.work_limit, work_limit_)) *
           real_wait_settle_limits;
}

}  // namespace quern::harness::workers
