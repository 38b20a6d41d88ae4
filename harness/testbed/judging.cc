#include "harness/testbed/judging.h"

#include <algorithm>
#include <set>
#include <utility>

#include "harness/checkers/check_reasons.h"
#include "harness/plan/node_limits.h"
#include "harness/testbed/disturbance_log.h"
#include "harness/testbed/log_checks.h"
#include "system/client/options.h"

namespace quern::harness {

namespace {

bool damages_disk(const sim::Fault& fault) {
    const bool only_delays = fault.kind >= sim::FaultKind::disk_full && fault.kind <= sim::FaultKind::disk_stuck;
    return fault.kind >= sim::FaultKind::bit_rot && fault.kind < sim::FaultKind::disks_swapped && !only_delays;
}

bool is_of_clock(const sim::Fault& fault) {
    return fault.kind == sim::FaultKind::clock_jump || fault.kind == sim::FaultKind::clock_freeze ||
           fault.kind == sim::FaultKind::clock_drift;
}

// Returns the time in the plan at which no majority of clocks is right any more; never_ns if that does not happen. A
// node may go by what a clock showed for `memory` after its fault has ended.
int64_t clocks_go_wrong_at(const RunPlan& plan, const std::vector<sim::Fault>& faults, Duration memory) {
    // The clocks of group 0's voters count, and it may have as few as a data group.
    const auto tolerated = static_cast<size_t>((plan.founders > 0 ? plan.replication : plan.storage_nodes) - 1) / 2;
    const int64_t heal_ns = Duration::milliseconds(plan.chaos_ms).ns;
    int64_t first_ns = never_ns;
    for (const sim::Fault& last : faults) {
        if (!sets_clock_wrong(last)) continue;
        std::set<std::string> wrong;
        for (const sim::Fault& fault : faults) {
            const bool counts = fault.at <= last.at && (fault.end().ns >= heal_ns || last.at <= fault.end() + memory);
            if (counts && sets_clock_wrong(fault)) wrong.insert(fault.a.begin(), fault.a.end());
        }
        std::erase_if(wrong, [](const std::string& machine) { return machine.starts_with('b'); });
        if (wrong.size() > tolerated) first_ns = std::min(first_ns, last.at.ns);
    }
    return first_ns;
}

constexpr int64_t quick_call_ms_max = 250;
constexpr int64_t wake_up_ms = 1'000;

// Returns how long a call may take without faults. On quick hardware that is shorter than any attempt of a client, so a
// lost request or answer shows although the client asks again. On slow hardware the catalogue often changes while a
// call is under way, and each time the call starts again after a pause.
int64_t call_ms_max(const RunPlan& plan) {
    return has_quick_hardware(plan) ? quick_call_ms_max : LatencyBounds{}.call_ms_max;
}

// Returns how long the sweep of one message takes, if each entry waits for a sync and an answer. With the usual limit
// that is less than a millisecond, and counts as nothing.
int64_t sweep_ms_per_message(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const int64_t entry_us = static_cast<int64_t>(plan.sync_us + 2 * plan.latency_us);
    return entry_us / 1'000 / static_cast<int64_t>(limits.tables.group.swept_per_entry_max);
}

// True if entries are so small that the log may not take a command of each caller within one attempt of a balancer, or
// the two that a call may need within one attempt of a client. Calls then stand in each other's way, and their
// repetitions add to it. At worst one entry is in flight at a time, and waits for a running sync before its own.
bool has_narrow_log(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const Tuning& tuning = limits.tuning;
    constexpr size_t command_bytes = 256;
    const auto per_entry = static_cast<int64_t>(
        std::clamp<size_t>(std::min(tuning.entry_messages_target, tuning.entry_bytes_target / command_bytes), 1,
                           tuning.entry_commands_target));
    const int64_t entries = plan.clients * plan.hands / per_entry;
    const Duration patience = std::min(tuning.attempt_timeout, Duration::milliseconds(plan.attempt_timeout_ms) / 2);
    return Duration::microseconds(entries * 2 * (plan.sync_us + plan.latency_us)) > patience;
}

LatencyBounds latency_bounds(const RunPlan& plan) {
    // A receive asks each partition in turn.
    const int64_t waits = plan.dead_letters == 0 ? 0 : plan.partitions != 0 ? 3 : 1;
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const auto if_short = [&plan](int64_t ms) { return ms < call_ms_max(plan) ? ms : INT64_MAX; };
    return {call_ms_max(plan), waits * usual_tuning.dead_letter_wait.to_milliseconds(),
            if_short(plan.request_timeout_ms), if_short(limits.tuning.attempt_timeout.to_milliseconds())};
}

// Adds what no event marks: limits that the workload may reach at any time, and cluster time that may have gone wrong.
void add_lasting_excuses(Disturbances& disturbances, const RunPlan& plan, const std::vector<sim::Fault>& faults) {
    if (has_slow_limits(plan) || plan.sessions_max != 0) disturbances.add({"small_limits"});
    if (plan.disk_mib < RunPlan{}.disk_mib || has_little_memory(plan))
        disturbances.add({"small_limits", Excuse::storage});
    const int64_t wrong_ns = clocks_go_wrong_at(plan, faults, Duration::milliseconds(plan.ping_ms));
    if (wrong_ns != never_ns) disturbances.add({"clock", Excuse::service | Excuse::clock, {wrong_ns, never_ns}});
}

// Returns the times at which the calls may have used up a limit of so many requests a second. `cost` says how many
// requests one attempt of a call makes. A quarter of the limit is left for logins and for clients outside the history.
std::vector<Interval> times_at_rate_limit(const History& history, size_t per_second,
                                          int64_t (*cost)(const Operation&)) {
    constexpr int64_t held_ns = Duration::seconds(1).ns;
    std::vector<std::pair<int64_t, int64_t>> changes;
    for (const Operation& op : history.operations) {
        const int64_t each = cost(op);
        if (each == 0) continue;
        const int64_t retries = std::max<int64_t>(op.sqs.attempts, 1) - 1;
        changes.emplace_back(op.invoked_ns, each * (1 + retries));
        changes.emplace_back(op.invoked_ns + held_ns, -each);
        if (retries > 0) changes.emplace_back(std::min(op.returned_ns, history.ended_ns) + held_ns, -each * retries);
    }
    std::ranges::sort(changes);
    const auto threshold = static_cast<int64_t>(per_second - per_second / 4);
    std::vector<Interval> times;
    int64_t held = 0;
    for (const auto& [at_ns, change] : changes) {
        if (held >= threshold) times.back().until_ns = at_ns;
        const bool begins = held < threshold && held + change >= threshold;
        if (begins && (times.empty() || times.back().until_ns + held_ns < at_ns)) times.push_back({at_ns, at_ns});
        held += change;
    }
    return times;
}

// The gateway may read a record before it changes it.
int64_t catalogue_requests_of(const Operation& op) {
    const bool is_exempt = op.kind <= OpKind::status || op.kind == OpKind::lookup || op.kind == OpKind::list_tags ||
                           op.kind == OpKind::bad_request;
    if (is_exempt) return 0;
    size_t bytes = 0;
    for (const auto& [key, value] : op.tags) bytes += key.size() + value.size();
    return (op.is_sqs() ? 2 : 1) + static_cast<int64_t>(bytes / 1024);
}

// Native clients retry a throttled request unseen, so only the load shows when that may have happened.
void add_catalogue_throttling(Disturbances& disturbances, const History& history) {
    const size_t per_second = usual_tuning.catalogue_requests_per_second_max;
    for (const Interval busy : times_at_rate_limit(history, per_second, catalogue_requests_of)) {
        disturbances.add({"rate_limit", Excuse::service,
                          extended(busy, client::Options{}.backoff_max + Duration::milliseconds(quick_call_ms_max))});
    }
}

// If users evict each other from a balancer's cache, each SQS request may be a lookup of an uncached key. At the limit
// on those, the gateway also throttles wrong signatures for a while.
void add_key_throttling(Disturbances& disturbances, const History& history, const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const Tuning& tuning = limits.tuning;
    if (tuning.cached_users_max >= usual_tuning.cached_users_max &&
        tuning.cached_bytes_max >= usual_tuning.cached_bytes_max) {
        return;
    }
    const std::vector<Interval> busy = times_at_rate_limit(
        history, tuning.key_lookups_per_second_max, [](const Operation& op) -> int64_t { return op.is_sqs() ? 1 : 0; });
    for (const Operation& op : history.operations) {
        if (op.sqs.retried_after != ErrorCode::overloaded && !(op.is_sqs() && op.error == ErrorCode::overloaded))
            continue;
        const Duration after = op.kind == OpKind::bad_request ? tuning.secret_patience : Duration{};
        if (std::ranges::any_of(busy, [&](Interval each) { return extended(each, after).overlaps(during(op)); }))
            disturbances.add({.reason = "rate_limit", .when = during(op), .clients = {op.client}});
    }
}

}  // namespace

bool has_little_memory(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    return limits.resources.message_memory_bytes != NodeResources{}.message_memory_bytes;
}

bool undisturbed_before_drill(const RunPlan& plan, const std::vector<sim::Fault>& faults) {
    return !has_slow_limits(plan) && faults.empty() && plan.fault_points == 0 && plan.late_answers == 0 &&
           plan.sessions_max == 0 && plan.member_changes == 0 && plan.queue_moves == 0 && plan.attacks.empty() &&
           plan.bare_quorum == 0 && plan.small_disks == 0;
}

bool has_slow_limits(const RunPlan& plan) {
    return throttles(plan.limits) || has_narrow_log(plan) || has_narrow_watch(plan);
}

bool has_narrow_watch(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    constexpr int64_t slow_latency_us = 1'000;  // on faster links even a narrow watch keeps up
    return plan.latency_us >= slow_latency_us &&
           std::cmp_less(limits.tuning.changes_per_answer_max, plan.clients * plan.hands);
}

bool timers_may_be_late(const sim::Machine& machine, const std::vector<sim::Fault>& faults) {
    return std::ranges::any_of(faults, [&machine](const sim::Fault& fault) {
        return (fault.kind == sim::FaultKind::pause || is_of_clock(fault)) &&
               std::ranges::count(fault.a, machine.name()) > 0;
    });
}

bool links_come_and_go(TestBed& bed, const std::vector<sim::Fault>& faults, const std::vector<sim::Machine*>& core) {
    const int64_t heal_ns = Duration::milliseconds(bed.plan().chaos_ms).ns;
    for (const sim::Machine* node : bed.cluster().storage_machines()) {
        if (std::ranges::count(core, node) > 0 || bed.cluster().host_on(*node) == nullptr) continue;
        for (const sim::Fault& fault : faults) {
            if (fault.kind != sim::FaultKind::corrupt_bytes || fault.end().ns < heal_ns) continue;
            if (std::ranges::count(fault.a, node->name()) + std::ranges::count(fault.b, node->name()) > 0) return true;
        }
    }
    return false;
}

bool has_small_catalogue(const RunPlan& plan) {
    NodeLimits limits;
    set_limits(plan.limits, limits);
    const TableSizes usual;
    return (plan.small_tables != 0 && !plan.attacks.empty()) ||
           limits.tables.catalogue.queues_max != usual.catalogue.queues_max ||
           limits.tables.catalogue.queue_records_bytes_max != usual.catalogue.queue_records_bytes_max;
}

CheckOptions check_options(const RunPlan& plan, const std::vector<sim::Fault>& faults) {
    CheckOptions options;
    // A cache that heard nothing for two seconds is not used any more. A read may have begun a little before that.
    options.revocation_ms = 5'000;
    options.sweep_ms_per_message = sweep_ms_per_message(plan);
    options.damage = std::any_of(faults.begin(), faults.end(), damages_disk);
    if (undisturbed_before_drill(plan, faults) && plan.drill == 0) options.prompt_ms = wake_up_ms;
    options.deletions_told =
        plan.attacks.empty() && plan.library_clients == 0 && plan.tours == 0 && plan.hot_queue == 0 && plan.topics == 0;
    options.changes_recorded = true;
    options.begins_at_older_level = plan.rising_level != 0;
    options.lists_other_queues = plan.listings != 0 || !plan.attacks.empty();
    options.catalogue_may_be_full = has_small_catalogue(plan);
    options.clocks_wrong_from_ns = clocks_go_wrong_at(plan, faults, usual_tuning.clock_sample_age_max);
    options.early_started_wall_ms = sim::world_epoch.ns / 1'000'000;
    if (options.clocks_wrong_from_ns == never_ns) options.started_wall_ms = options.early_started_wall_ms;
    return options;
}

void judge_history(TestBed& bed, const std::vector<sim::Fault>& faults) {
    History& history = bed.history();
    history.ended_ns = bed.now().ns;
    Disturbances disturbances = bed.disturbances().until_barrier();
    Disturbances recent = bed.disturbances().until_recovery();
    for (Disturbances* each : {&disturbances, &recent}) {
        add_lasting_excuses(*each, bed.plan(), faults);
        add_catalogue_throttling(*each, history);
        add_key_throttling(*each, history, bed.plan());
    }
    CheckOptions options = check_options(bed.plan(), faults);
    options.disturbances = &disturbances;
    options.prompt_ms = wake_up_ms;
    const HistoryIndex index(history);
    check_history(index, options, bed.verdict());
    bed.tallies().merge(check_reasons(history, disturbances, latency_bounds(bed.plan()), bed.verdict()));
    check_against_logs(bed, index, options, faults);
    if (!bed.verdict().good()) return;

    // Between a recovery and the barrier a slow call fails no run, but a campaign has a bound on their rate.
    Verdict slow;
    options.disturbances = &recent;
    check_emptiness(index, options, slow);
    const uint64_t checked = check_reasons(history, recent, latency_bounds(bed.plan()), slow).at("calls.strict");
    bed.tallies()["calls.rated"] = checked - bed.tallies()["calls.strict"];
    bed.tallies()["calls.slow"] = slow.count();
    for (const Violation& call : slow.violations()) bed.tell("slow", call.text);
}

}  // namespace quern::harness
