// Q21: each application error has its documented cause, and a request with a certain cause is rejected. Q29: a paused
// queue accepts or delivers nothing.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/application_errors.h"
#include "harness/checkers/checkers.h"
#include "harness/checkers/objections.h"
#include "system/base/limits.h"

namespace quern::harness {

namespace {

Truth is_paused(const QueueTimeline& queue, uint8_t what, const Operation& op) {
    return truth_of(queue.of(Attribute::paused), during(op), [what](int64_t paused) { return (paused & what) != 0; });
}

void object_to_entry(const QueueTimeline& queue, const Operation& op, const SentMessage& entry,
                     Objections& objections) {
    const Interval when = during(op);
    objections.add(ErrorCode::queue_paused, is_paused(queue, sends_paused, op), "sends are paused");
    objections.add(ErrorCode::invalid_argument, certainly(!entry.dedup_id.empty() && !is_fifo_queue(op.queue)),
                   "only a FIFO queue takes a deduplication id");
    if (entry.priority > 0) {
        const auto lacks_level = [&entry](int64_t levels) { return entry.priority >= levels; };
        objections.add(ErrorCode::invalid_argument, truth_of(queue.of(Attribute::priority_levels), when, lacks_level),
                       "the queue lacks its priority");
    }
    if (op.is_sqs()) return;
    const int64_t least_ms = entry.delay_ms >= 0 ? entry.delay_ms : queue.least(Attribute::delay_ms, when);
    const int64_t most_ms = entry.delay_ms >= 0 ? entry.delay_ms : queue.most(Attribute::delay_ms, when);
    objections.add(ErrorCode::invalid_argument,
                   certainly(least_ms >= queue.most(Attribute::retention_ms, when)) |
                       possibly(most_ms >= queue.least(Attribute::retention_ms, when)),
                   "its delay is not shorter than the retention");
}

void object_to_send(const QueueTimeline& queue, const Operation& op, Objections& objections) {
    uint64_t bytes = 0;
    bool lacks_group = false;
    bool lacks_id = false;
    for (const SentMessage& entry : op.sent) {
        bytes += entry.size_bytes;
        lacks_group = lacks_group || entry.group_id.empty();
        lacks_id = lacks_id || entry.dedup_id.empty();
    }
    objections.add(ErrorCode::batch_empty, certainly(op.sent.empty()), "it has no entries");
    objections.add(ErrorCode::batch_too_large,
                   certainly(op.sent.size() > limits::batch_entries_max || bytes > limits::batch_bytes_max),
                   "the batch is too large");
    objections.add(ErrorCode::message_too_large, possibly(op.sent.size() == 1 && bytes > limits::message_bytes_max));
    if (!is_fifo_queue(op.queue)) return;
    objections.add(ErrorCode::invalid_argument, certainly(lacks_group), "an entry has no message group");
    const Truth needs_id =
        truth_of(queue.of(Attribute::content_deduplication), during(op), [](int64_t on) { return on == 0; });
    objections.add(ErrorCode::invalid_argument, certainly(lacks_id) & needs_id, "an entry has no deduplication id");
}

// SQS reports the error of a single entry as that of the call. A batch that stored nothing has the error of its first
// entry if an earlier attempt leaves the outcome in doubt.
void object_to_first_entry(const QueueTimeline& queue, const Operation& op, Objections& objections) {
    if (!op.is_sqs() || op.ok()) return;
    objections.add(ErrorCode::receipt_invalid, possibly(op.receipts.size() == 1));
    objections.add(ErrorCode::receipt_stale, possibly(op.receipts.size() == 1));
    objections.add(ErrorCode::over_limit, possibly(op.receipts.size() == 1 && op.kind == OpKind::change_visibility));
    if (op.sent.empty() || (op.sent.size() > 1 && op.outcome == OpOutcome::fail)) return;
    object_to_entry(queue, op, op.sent[0], objections);
    objections.add(ErrorCode::queue_full, Truth::maybe);  // check_counters() checks it
    objections.add(ErrorCode::message_too_large,
                   possibly(op.sent[0].size_bytes > queue.least(Attribute::message_bytes_max, during(op))));
}

// Says whether some queue names `op`'s queue as its dead-letter queue, or whether dead letters may have come before.
Truth receives_dead_letters(const AttributeTimeline& timeline, const Operation& op) {
    Truth found = Truth::no;
    for (const auto& [name, source] : timeline.queues()) {
        if (!source.dead_letter_queue().may_be(op.queue, {0, op.returned_ns})) continue;
        const auto names_it = [&op](const std::string& target) { return target == op.queue; };
        found = found | Truth::maybe |
                (queue_exists(source, during(op)) & truth_of(source.dead_letter_queue(), during(op), names_it));
    }
    return found;
}

void object_to_redrive(const AttributeTimeline& timeline, const Operation& op, Objections& objections) {
    const std::string destination = op.redrives.empty() ? "" : op.redrives[0].destination;
    objections.add(ErrorCode::already_exists, Truth::maybe);  // check_redrives() checks it
    // The gateway goes on without its own checks if the user may not look at the queues.
    const Truth looks = !op.is_sqs() ? Truth::no : op.user.empty() ? Truth::yes : Truth::maybe;
    objections.add(ErrorCode::invalid_argument, looks & !receives_dead_letters(timeline, op),
                   "the queue has never been a dead-letter queue");
    if (destination.empty()) return;
    objections.add(ErrorCode::invalid_argument,
                   certainly(destination == op.queue || is_fifo_queue(destination) != is_fifo_queue(op.queue)),
                   "its destination is not another queue of the same type");
    objections.add(ErrorCode::not_found, looks & !queue_exists(timeline.queue(destination), during(op)),
                   "its destination does not exist");
}

class ErrorCheck {
public:
    ErrorCheck(const History& history, const AttributeTimeline& timeline, const CheckOptions& options, Verdict& verdict)
        : timeline_(timeline), options_(options), verdict_(verdict) {
        for (const Operation& op : history.operations) sent_count_ += std::ssize(op.sent);
    }

    void check(const Operation& op) {
        const QueueTimeline& queue = timeline_.queue(op.queue);
        Objections objections(op.error);
        object_to_call(queue, op, objections);
        report(op, op.error, objections);
        if (!op.ok()) return;
        for (const SentMessage& entry : op.sent) {
            // The checkers of messages know the queue's contents, and so the causes of other errors.
            const ErrorCode result = entry.error;
            if (result != ErrorCode::ok && result != ErrorCode::invalid_argument && result != ErrorCode::queue_paused) {
                continue;
            }
            Objections to_entry(result);
            object_to_entry(queue, op, entry, to_entry);
            report(op, result, to_entry);
        }
        // A repeated attempt id renews its leases even then.
        if (op.kind == OpKind::receive && !op.seen.empty() && op.attempt_id.empty() &&
            is_paused(queue, receives_paused, op) == Truth::yes) {
            verdict_.add("Q29", "a message was delivered while deliveries were paused: " + to_string(op),
                         op.returned_ns);
        }
    }

    // SQS reports a pause and a contested policy with status 503, so a retry may conceal them.
    void check_concealed(const Operation& op) {
        const ErrorCode error = op.sqs.retried_after;
        if (error != ErrorCode::queue_paused && error != ErrorCode::queue_changed) return;
        Objections objections(error);
        object_to_change(timeline_, op, objections);
        if (!op.sent.empty()) object_to_entry(timeline_.queue(op.queue), op, op.sent[0], objections);
        report(op, error, objections);
    }

private:
    void object_to_call(const QueueTimeline& queue, const Operation& op, Objections& objections) const {
        // check_access() and check_existence() check these two.
        objections.add(ErrorCode::access_denied, possibly(!op.user.empty()));
        const bool may_miss_queue = op.kind != OpKind::create_queue || (op.is_sqs() && queue.may_exist(during(op)));
        objections.add(ErrorCode::queue_does_not_exist, possibly(!op.queue.empty() && may_miss_queue));
        object_to_first_entry(queue, op, objections);
        object_to_change(timeline_, op, objections);
        switch (op.kind) {
            case OpKind::send: return object_to_send(queue, op, objections);
            case OpKind::receive:
                return objections.add(ErrorCode::over_limit, possibly(!op.ok() && may_be_at_lease_limit(queue, op)));
            case OpKind::remove:
            case OpKind::change_visibility:
                return objections.add(ErrorCode::batch_empty, certainly(op.receipts.empty()), "it has no entries");
            case OpKind::create_queue:
            case OpKind::set_attributes:
            case OpKind::tag:
            case OpKind::add_permission:
                return objections.add(ErrorCode::over_limit, possibly(options_.catalogue_may_be_full));
            case OpKind::redrive:
                objections.add(ErrorCode::invalid_argument,
                               possibly(options_.begins_at_older_level && may_have_partitions(queue, op)));
                return object_to_redrive(timeline_, op, objections);
            case OpKind::cancel_redrive:  // check_redrives() checks these
                objections.add(ErrorCode::not_found, Truth::maybe);
                return objections.add(ErrorCode::invalid_argument, Truth::maybe);
            default: return;
        }
    }

    // At its limit a FIFO queue lets receives wait instead, and a lease of no length does not count.
    bool may_be_at_lease_limit(const QueueTimeline& queue, const Operation& op) const {
        if (is_fifo_queue(op.queue) || op.visibility_ms == 0) return false;
        const int64_t partitions = std::max<int64_t>(1, queue.most(Attribute::partitions, {0, op.returned_ns}));
        return queue.least(Attribute::leased_messages_max, during(op)) / partitions <= sent_count_;
    }

    void report(const Operation& op, ErrorCode result, const Objections& objections) {
        if (result == ErrorCode::ok && objections.due() != ErrorCode::ok) {
            verdict_.add(objections.due() == ErrorCode::queue_paused ? "Q29" : "Q21",
                         fmt::format("a request was accepted although {}: {}", objections.reason(), to_string(op)),
                         op.returned_ns);
        } else if (result != ErrorCode::ok && !objections.explained()) {
            verdict_.add("Q21", fmt::format("the error {} has no cause: {}", error_name(result), to_string(op)),
                         op.returned_ns);
        }
    }

    const AttributeTimeline& timeline_;
    const CheckOptions& options_;
    Verdict& verdict_;
    int64_t sent_count_ = 0;  // of messages, to all queues
};

}  // namespace

void check_application_errors(const History& history, const AttributeTimeline& timeline, const CheckOptions& options,
                              Verdict& verdict) {
    ErrorCheck errors(history, timeline, options, verdict);
    for (const Operation& op : history.operations) {
        if (op.hostile || op.kind == OpKind::bad_request) continue;
        if (op.ok() || (op.returned() && is_application_error(op.error))) errors.check(op);
        errors.check_concealed(op);
    }
}

}  // namespace quern::harness
