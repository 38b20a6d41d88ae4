#include "harness/checkers/lease_times.h"

#include <algorithm>

#include "harness/checkers/checkers_internal.h"

namespace quern::harness {

ClusterTime applied_at_most(const CheckOptions& options, const Operation& op) {
    if (!op.is_sqs()) return op.at.time;
    const int64_t started_ms = options.started_wall_ms_at(op.returned_ns);
    if (started_ms == 0) return ClusterTime::never();
    return ClusterTime{started_ms}.plus_ms(op.returned_ns / ms_ns + options.clock_slack_ms);
}

ClusterTime taken_at_most(const CheckOptions& options, const OpPart& lease) {
    const Operation& op = *lease.op;
    if (op.is_sqs()) return applied_at_most(options, op);
    if (lease.seen().epoch.value == 1) return lease.seen().first_received;
    if (op.visibility_ms < 0 || !op.attempt_id.empty()) return op.at.time;
    return std::min(op.at.time, lease.seen().leased_until.plus_ms(-op.visibility_ms));
}

ClusterTime ends_at_least(const HistoryIndex& index, const CheckOptions& options, const MessageStory& story,
                          const OpPart& lease) {
    const Operation& op = *lease.op;
    const SeenMessage& seen = lease.seen();
    // Whoever repeats the attempt id gives the lease another length.
    if (!op.attempt_id.empty()) return {};
    ClusterTime taken = std::max(seen.sent, seen.first_received);
    ClusterTime end = seen.leased_until;
    if (op.is_sqs()) {
        if (const int64_t started_ms = options.started_wall_ms_at(op.returned_ns); started_ms != 0) {
            taken = std::max(taken, ClusterTime{started_ms}.plus_ms(op.invoked_ns / ms_ns - options.clock_slack_ms));
        }
        const QueueTimeline& timeline = index.timeline().queue(op.queue);
        end = taken.plus_ms(op.visibility_ms >= 0 ? op.visibility_ms
                                                  : timeline.least(Attribute::visibility_ms, during(op)));
    }
    for (const OpPart& change : story.changes) {
        if (change.use().receipt.epoch != seen.epoch || !change.op->possible()) continue;
        end = std::min(end, taken.plus_ms(change.use().visibility_ms));
    }
    return end;
}

}  // namespace quern::harness
