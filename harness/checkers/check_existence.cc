// Q13, Q18: a queue exists from its creation until somebody may have deleted it, and at no other time.
#include <algorithm>

#include "harness/checkers/application_errors.h"
#include "harness/checkers/checkers.h"

namespace quern::harness {

namespace {

// True if the client had seen a cluster time well after the queue's creation before it began `op`. Its retries then
// show that they cannot have reached an earlier queue. The gateway cannot tell that of an SQS client.
bool knew_queue_to_be_old(const History& history, const QueueTimeline& queue, const Operation& op) {
    constexpr int64_t margin_ms = 3'000;  // a balancer allows one second for clocks that differ
    const auto created = std::ranges::find_if(queue.changes(), [](const Operation* change) {
        return change->kind == OpKind::create_queue && change->ok() && change->at.time.ms != 0;
    });
    if (op.is_sqs() || created == queue.changes().end()) return false;
    return std::ranges::any_of(history.operations, [&](const Operation& earlier) {
        return earlier.client == op.client && earlier.ok() && !earlier.is_sqs() &&
               earlier.returned_ns < op.invoked_ns && earlier.at.time.ms > (*created)->at.time.ms + margin_ms;
    });
}

// True if an error of unknown outcome may be due to an earlier queue of the same name: a retry is rejected if its first
// attempt may have reached that one. A balancer that has missed some changes knows only whether any queue was ever
// deleted, and must then assume that this name was.
bool may_be_taken_for_successor(const History& history, const QueueTimeline& queue, const CheckOptions& options,
                                const Operation& op) {
    if (queue.may_be_deleted_by(op.returned_ns) || options.started_wall_ms == 0) return true;
    if (options.changes_recorded && knew_queue_to_be_old(history, queue, op)) return false;
    return !options.deletions_told || std::ranges::any_of(history.operations, [&op](const Operation& deletion) {
        return deletion.kind == OpKind::delete_queue && deletion.possible() && deletion.invoked_ns < op.returned_ns;
    });
}

bool success_needs_queue(const Operation& op) {
    if (op.kind == OpKind::list_sources) return op.is_sqs();
    return op.kind != OpKind::create_queue && !has_only_malformed_receipts(op);
}

}  // namespace

void check_existence(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                     Verdict& verdict) {
    for (const Operation& op : history.operations) {
        if (op.queue.empty() || !op.returned() || op.kind == OpKind::bad_request) continue;
        const QueueTimeline& queue = timeline.queue(op.queue);
        if (options.changes_recorded && op.ok() && success_needs_queue(op) && !queue.may_exist(during(op))) {
            verdict.add("Q18", "a call succeeded on a queue that does not exist: " + to_string(op), op.returned_ns);
        }
        if (op.error != ErrorCode::queue_does_not_exist || queue.may_be_absent(during(op))) continue;
        if (op.outcome != OpOutcome::fail && may_be_taken_for_successor(history, queue, options, op)) continue;
        verdict.add(op.kind == OpKind::delete_queue ? "Q13" : "Q18",
                    "a queue that nobody deleted does not exist: " + to_string(op), op.returned_ns);
    }
}

}  // namespace quern::harness
