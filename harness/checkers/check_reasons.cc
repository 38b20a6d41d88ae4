#include "harness/checkers/check_reasons.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/checkers/application_errors.h"

namespace quern::harness {

namespace {

bool has_reason(const Operation& op, ErrorCode error, const Disturbances& disturbances) {
    if (error == ErrorCode::ok || is_application_error(error)) return true;  // check_application_errors has those
    switch (error) {
        case ErrorCode::insufficient_storage: return disturbances.excuse(op, Excuse::storage);
        case ErrorCode::protocol_error: return disturbances.excuse(op, Excuse::protocol);
        case ErrorCode::unauthenticated: return op.is_sqs() && disturbances.excuse(op, Excuse::clock);
        // A retry that may have been applied is not sent on to other partitions.
        case ErrorCode::parts_changed:
            return (op.outcome == OpOutcome::info || op.sqs.doubtful > 0) && disturbances.excuse(op, Excuse::delay);
        // A balancer that is cut off from the catalogue cannot learn the partitions that the client knows of.
        case ErrorCode::stale_catalogue:
            return op.detail.find("partition list") != std::string::npos && disturbances.excuse(op, Excuse::delay);
        default: return comes_of_faults(error) && disturbances.excuse(op, Excuse::delay);
    }
}

int64_t duration_ms(const Operation& op) { return (op.returned_ns - op.invoked_ns) / 1'000'000; }

// True if an SDK's receive was left in doubt, and took long enough for its balancer to have sent it twice. The group
// does not remember such a receive once its leases have ended, so refusing the second copy says nothing of the first.
// The SDK then backs off and waits anew, so the call may also be slow.
bool outlasted_an_attempt(const Operation& op, LatencyBounds bounds) {
    return op.kind == OpKind::receive && op.sqs.retried_after == ErrorCode::outcome_unknown &&
           duration_ms(op) >= bounds.short_attempt_ms;
}

// Counts the calls of these kinds that succeeded on the same queue meanwhile, including `call` itself.
int64_t count_during(const History& history, const Operation& call, std::initializer_list<OpKind> kinds) {
    return std::ranges::count_if(history.operations, [&](const Operation& op) {
        return std::ranges::count(kinds, op.kind) > 0 && op.ok() && op.queue == call.queue &&
               during(op).overlaps(during(call));
    });
}

bool is_prompt(const History& history, const Operation& op, LatencyBounds bounds) {
    const int64_t dead_letters_ms = op.kind == OpKind::receive ? bounds.dead_letters_ms : 0;
    const int64_t beyond_ms = duration_ms(op) - op.wait_ms - op.sqs.own_delay_ms - dead_letters_ms;
    if (beyond_ms <= bounds.call_ms_max) return true;
    // A policy edit reads the queue's record, and starts again if another call changes that first.
    if (op.kind == OpKind::add_permission || op.kind == OpKind::remove_permission) {
        using enum OpKind;
        const int64_t changes =
            count_during(history, op, {set_attributes, tag, untag, add_permission, remove_permission});
        if (beyond_ms <= bounds.call_ms_max * (changes + (op.ok() ? 0 : 1))) return true;
    }
    // Each time its queue is created again, a call starts again after a longer pause, and so does the queue's own wait.
    const int64_t creations = count_during(history, op, {OpKind::create_queue});
    const int64_t waits_ms = op.default_wait ? creations * op.wait_ms : 0;
    const bool started_again = creations >= 2 || (op.default_wait && op.wait_ms > 0);
    return started_again && beyond_ms - waits_ms <= LatencyBounds{}.call_ms_max;
}

}  // namespace

bool comes_of_faults(ErrorCode code) {
    switch (code) {
        case ErrorCode::connection_refused:
        case ErrorCode::connection_reset:
        case ErrorCode::connection_closed:
        case ErrorCode::session_expired:
        case ErrorCode::timed_out:
        case ErrorCode::unavailable:
        case ErrorCode::overloaded:
        case ErrorCode::deadline_exceeded:
        case ErrorCode::outcome_unknown: return true;
        default: return false;
    }
}

std::map<std::string, uint64_t> check_reasons(const History& history, const Disturbances& disturbances,
                                              LatencyBounds bounds, Verdict& verdict) {
    uint64_t calls = 0;
    uint64_t strict = 0;
    std::map<std::string_view, uint64_t> excused;
    for (const Operation& op : history.operations) {
        if (op.hostile || !op.returned()) continue;
        const Disturbance* cause = disturbances.find(op, Excuse::delay);
        const bool in_doubt = outlasted_an_attempt(op, bounds);
        ++calls;
        ++(cause != nullptr ? excused[cause->reason] : in_doubt ? excused["small_limits"] : strict);
        const bool not_retried = in_doubt && op.error == ErrorCode::timed_out && op.sqs.doubtful == 0;
        const bool gave_up = not_retried || (comes_of_faults(op.error) && duration_ms(op) >= bounds.short_timeout_ms);
        if (!gave_up && !has_reason(op, op.error, disturbances)) {
            verdict.add("Q21", "a call failed, and no fault explains it: " + to_string(op), op.returned_ns);
        } else if (!in_doubt && !has_reason(op, op.sqs.retried_after, disturbances)) {
            verdict.add("Q21",
                        fmt::format("an attempt failed with {}, and no fault explains it: {}",
                                    error_name(op.sqs.retried_after), to_string(op)),
                        op.returned_ns);
        } else if (cause == nullptr && !in_doubt && !is_prompt(history, op, bounds)) {
            verdict.add("L2", "a call was slow, and no fault explains it: " + to_string(op), op.returned_ns);
        }
    }
    std::map<std::string, uint64_t> tallies = {{"calls", calls}, {"calls.strict", strict}};
    for (const auto& [reason, count] : excused) tallies[fmt::format("calls.excused.{}", reason)] = count;
    return tallies;
}

}  // namespace quern::harness
