#include "harness/checkers/check_reasons.h"

#include <algorithm>

namespace quern::harness {

namespace {

bool has_reason(const Operation& op, const Reasons& reasons, bool faults) {
    switch (op.error) {
        case ErrorCode::ok:
        case ErrorCode::queue_does_not_exist: return true;  // check_existence judges it
        case ErrorCode::queue_already_exists: return op.kind == OpKind::create_queue;
        case ErrorCode::over_limit: return op.kind == OpKind::receive || op.kind == OpKind::create_queue;
        case ErrorCode::access_denied: return !op.user.empty();
        case ErrorCode::insufficient_storage: return reasons.full_disks;
        case ErrorCode::protocol_error: return reasons.corrupt_bytes;
        default: return faults && comes_of_faults(op.error);
    }
}

// Each time its queue is made anew, a call starts again after a longer pause.
bool chased_its_queue(const History& history, const Operation& call) {
    return 2 <= std::ranges::count_if(history.operations, [&call](const Operation& op) {
               return op.kind == OpKind::create_queue && op.ok() && op.queue == call.queue &&
                      op.invoked_ns <= call.returned_ns && op.returned_ns >= call.invoked_ns;
           });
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

void check_reasons(const History& history, const Reasons& reasons, Verdict& verdict) {
    for (const Operation& op : history.operations) {
        if (op.hostile || !op.returned()) continue;
        const int64_t took_ms = (op.returned_ns - op.invoked_ns) / 1'000'000;
        const bool faults = reasons.faults && op.returned_ns >= reasons.faults_from_ns;
        const bool may_wait_anew = op.wait_ms > 0 && op.wait_ms == reasons.queues_wait_ms;
        const int64_t slack_ms = may_wait_anew ? Reasons{}.call_ms_max : reasons.call_ms_max;
        if (!has_reason(op, reasons, faults)) {
            verdict.add("Q21", "a call was refused for a reason that was not there: " + to_string(op), op.returned_ns);
        } else if (!faults && took_ms > op.wait_ms + slack_ms) {
            if (took_ms <= op.wait_ms + Reasons{}.call_ms_max && chased_its_queue(history, op)) continue;
            verdict.add("L2", "a call was slow though nothing was in its way: " + to_string(op), op.returned_ns);
        }
    }
}

}  // namespace quern::harness
