// Q15: cluster time never goes back, follows the true time, and alone decides on delays and retention.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"

namespace quern::harness {

namespace {

void check_monotone(const HistoryIndex& index, Verdict& verdict) {
    std::map<GroupId, std::vector<const Operation*>> groups;
    for (const Operation& op : index.history().operations) {
        if (op.ok() && op.at.index) groups[op.at.group].push_back(&op);
    }
    for (auto& [group, ops] : groups) {
        std::stable_sort(ops.begin(), ops.end(),
                         [](const Operation* a, const Operation* b) { return a->at.index < b->at.index; });
        for (size_t i = 1; i < ops.size(); ++i) {
            const Position& a = ops[i - 1]->at;
            const Position& b = ops[i]->at;
            const bool good = a.index == b.index ? a.time == b.time : a.time <= b.time;
            if (good) continue;
            verdict.add(
                "Q15",
                fmt::format("cluster time of group {} went from {} at index {} to {} "
                            "at {}: {}",
                            group.value, a.time.ms, a.index.value, b.time.ms, b.index.value, to_string(*ops[i])),
                ops[i]->returned_ns);
        }
    }
}

// True if the response comes from a log entry. Receipts that are all invalid are refused without one, and a partitioned
// queue reports the position of the last partition only.
bool stamps_its_time(const HistoryIndex& index, const Operation& op) {
    if (op.kind == OpKind::send || op.kind == OpKind::purge) return true;
    const auto invalid = std::ranges::count(op.receipts, ErrorCode::receipt_invalid, &ReceiptUse::result);
    return invalid < std::ssize(op.receipts) && (invalid == 0 || !index.queue(op.queue).partitioned);
}

void check_truth(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    for (const Operation& op : index.history().operations) {
        if (!op.ok() || !op.at.index) continue;
        const int64_t started_ms = options.started_wall_ms_at(op.returned_ns);
        if (started_ms == 0) continue;
        const int64_t asked = started_ms + op.invoked_ns / 1'000'000;
        const int64_t answered = started_ms + op.returned_ns / 1'000'000;
        const bool early = op.at.time.ms < asked - options.clock_slack_ms && stamps_its_time(index, op);
        const bool late = op.at.time.ms > answered + options.clock_slack_ms;
        if (!early && !late) continue;
        verdict.add("Q15",
                    fmt::format("cluster time is {} ms {} the true time: {}",
                                early ? asked - op.at.time.ms : op.at.time.ms - answered, early ? "behind" : "ahead of",
                                to_string(op)),
                    op.returned_ns);
    }
}

void check_delay(const HistoryIndex& index, const OpPart& send, const OpPart& lease, Verdict& verdict) {
    const SeenMessage& seen = lease.seen();
    const Operation& op = *lease.op;
    const int64_t delay = send.sent().delay_ms >= 0
                              ? send.sent().delay_ms
                              : index.timeline().queue(op.queue).least(Attribute::delay_ms, during(*send.op));
    if (seen.first_received < seen.sent.plus_ms(delay)) {
        verdict.add("Q15",
                    fmt::format("received {} ms after it was sent with a delay of {}: {}",
                                seen.first_received.ms - seen.sent.ms, delay, to_string(op)),
                    op.returned_ns);
    }
    if (!send.op->is_sqs() && seen.sent > send.op->at.time) {
        verdict.add("Q15", "a message was sent later than its send was answered: " + to_string(op), op.returned_ns);
    }
}

void check_retention(const HistoryIndex& index, const OpPart& lease, Verdict& verdict) {
    const SeenMessage& seen = lease.seen();
    const Operation& op = *lease.op;
    if (!op.attempt_id.empty()) return;  // it may renew a lease, during which a FIFO message does not expire
    const bool exact = !op.is_sqs() && op.visibility_ms >= 0;
    const ClusterTime taken = exact ? seen.leased_until.plus_ms(-op.visibility_ms) : seen.first_received;
    const int64_t retention = index.timeline().queue(op.queue).most(Attribute::retention_ms, during(op));
    if (taken.ms - seen.sent.ms < retention) return;
    verdict.add("Q15",
                fmt::format("delivered {} ms after it was sent, past retention ({}): {}", taken.ms - seen.sent.ms,
                            retention, to_string(op)),
                op.returned_ns);
}

void check_message(const HistoryIndex& index, const MessageStory& story, Verdict& verdict) {
    const OpPart* send = index.sender(story);
    const SeenMessage* first = nullptr;
    for (const OpPart& lease : story.leases) {
        const SeenMessage& seen = lease.seen();
        // SQS reports times only if it is asked to, and for a dead letter those of its first queue.
        if (lease.op->is_sqs() && (seen.sent.ms == 0 || seen.first_received.ms == 0 || story.sends.empty())) continue;
        if (send != nullptr) check_delay(index, *send, lease, verdict);
        check_retention(index, lease, verdict);
        if (first == nullptr) first = &seen;
        if (seen.sent != first->sent || seen.first_received != first->first_received) {
            verdict.add("Q15", "the times of a message changed: " + to_string(*lease.op), lease.op->returned_ns);
        }
    }
}

}  // namespace

void check_time(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    check_monotone(index, verdict);
    check_truth(index, options, verdict);
    for (const auto& [key, story] : index.messages()) check_message(index, story, verdict);
}

}  // namespace quern::harness
