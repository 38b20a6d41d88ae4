#include "harness/gateway/call_review.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/consumer/warnings.h"
#include "harness/consumer/words.h"
#include "system/base/duration_text.h"

namespace quern::harness::gateway {

namespace {

// A correct heartbeat can cross the delete of its message, but only once, and seldom.
constexpr uint32_t late_heartbeats_tolerated = 2;

bool leaks_heartbeats(const RunState& run) {
    uint32_t total = 0;
    for (const auto& [receipt, lease] : run.ledger.leases()) {
        if (lease.late_heartbeats > 1) return true;
        total += lease.late_heartbeats;
    }
    return total > late_heartbeats_tolerated;
}

void review_leases(const RunState& run, std::vector<std::string>& warnings) {
    Duration shortest{INT64_MAX};
    for (const auto& [receipt, lease] : run.ledger.leases()) {
        if (lease.length > Duration::zero()) shortest = std::min(shortest, lease.length);
    }
    if (run.habits.outlasts_leases) {
        warnings.emplace_back(
            "Warning: a lease expired during its work, without any fault. Raise the visibility timeout, extend it "
            "while "
            "working, or receive fewer messages at once.");
    } else if (!run.habits.extends_leases && shortest.ns != INT64_MAX) {
        warnings.push_back(fmt::format("{}: work that takes longer than {} would be delivered again.",
                                       consumer::no_heartbeat_warning, typed_duration(shortest.to_milliseconds())));
    }
}

void review_dead_letters(const RunState& run, consumer::RunResult& result) {
    const std::set<consumer::MessageName>& dead = run.habits.dead_letters;
    if (dead.empty()) return;
    // A state is only compared with other runs, and a handler that always fails leaves the same one in each.
    const bool is_checked = !run.scenario.check.empty();
    const bool deleted_any = std::ranges::any_of(run.ledger.leases(), [&dead](const auto& entry) {
        return entry.second.message->deleted_delivery != 0 && !dead.contains(entry.second.message->name);
    });
    if (!deleted_any && !is_checked && result.status == consumer::Status::passed) {
        result.status = consumer::Status::inconclusive;
        result.reason = "every message was dead-lettered in the run without faults, so the handler never succeeded";
        return;
    }
    result.warnings.push_back(fmt::format("Warning: the run without faults dead-lettered {}, such as {}.",
                                          consumer::count_of(dead.size(), "message"), dead.begin()->to_string()));
}

}  // namespace

void review_calls(const RunState& run, consumer::RunResult& result) {
    if (leaks_heartbeats(run)) {
        result.warnings.emplace_back(
            "Warning: visibility changes were refused because the worker had deleted their messages. Stop a message's "
            "heartbeat when its work ends.");
    }
    if (!run.scenario.rules.empty()) return;
    if (run.habits.short_polls && !run.habits.long_polls) {
        result.warnings.emplace_back(
            "Warning: the workers use short polling, which costs many empty requests. Set WaitTimeSeconds to 20.");
    }
    review_leases(run, result.warnings);
    review_dead_letters(run, result);
}

}  // namespace quern::harness::gateway
