#include "harness/checkers/ready_times.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "harness/checkers/checkers_internal.h"
#include "harness/history/attribute_timeline.h"

namespace quern::harness {

namespace {

int64_t plus_bounded_ms(int64_t ns, int64_t ms) { return ns + std::min(ms, QueueTimeline::unbounded) * ms_ns; }

// Returns when the message was certainly past its delay, and whether it may have had one.
std::pair<int64_t, bool> due_after_send(const HistoryIndex& index, const MessageStory& story) {
    int64_t delay_ms = 0;
    for (const OpPart& send : story.sends) {
        const QueueTimeline& queue = index.timeline().queue(send.op->queue);
        const int64_t usual_ms = queue.known() ? queue.most(Attribute::delay_ms, during(*send.op))
                                               : index.queue(send.op->queue).delay_ms_max;
        delay_ms = std::max(delay_ms, send.sent().delay_ms >= 0 ? send.sent().delay_ms : usual_ms);
    }
    return {plus_bounded_ms(story.sends[0].op->returned_ns, delay_ms), delay_ms > 0};
}

// Returns when the lease had certainly ended, by a clock that is right; never_ns if that is not known.
int64_t latest_lease_end(const HistoryIndex& index, const MessageStory& story, const OpPart& lease, int64_t wall_ms) {
    const Operation& op = *lease.op;
    if (!op.attempt_id.empty()) return never_ns;  // a repetition whose response is lost renews the lease
    std::optional<int64_t> changed_ns;
    for (const OpPart& change : story.changes) {
        const ReceiptUse& use = change.use();
        if (use.receipt.epoch != lease.seen().epoch || !change.op->possible()) continue;
        if (!change.op->ok() || change.op->hostile || change.op->sqs.doubtful > 0 || use.visibility_ms < 0) {
            return never_ns;
        }
        if (use.result != ErrorCode::ok) continue;
        changed_ns = std::max(changed_ns.value_or(0), plus_bounded_ms(change.op->returned_ns, use.visibility_ms));
    }
    if (changed_ns) return *changed_ns;
    if (!op.is_sqs()) return plus_bounded_ms(0, lease.seen().leased_until.ms - wall_ms);
    const QueueTimeline& queue = index.timeline().queue(op.queue);
    return plus_bounded_ms(op.returned_ns,
                           op.visibility_ms >= 0 ? op.visibility_ms : queue.most(Attribute::visibility_ms, during(op)));
}

// A dead letter that waits is not delivered, but comes back if its queue allows more receives.
bool may_have_used_up_receives(const HistoryIndex& index, const OpPart& lease, const Operation& taker) {
    const int64_t count = std::max<int64_t>(lease.seen().receive_count, lease.seen().epoch.value);
    return index.timeline()
        .queue(taker.queue)
        .of(Attribute::receives_max)
        .any({lease.op->invoked_ns, taker.returned_ns}, [count](int64_t most) { return most > 0 && most <= count; });
}

// In a FIFO queue, the other messages of a batch keep their group closed, too.
void add_times_of_message(const HistoryIndex& index, const CheckOptions& options, const MessageStory& story, bool fifo,
                          std::vector<ReadyTime>& times) {
    for (size_t i = 0; i < story.leases.size(); ++i) {
        const Operation& taker = *story.leases[i].op;
        const LeaseEpoch epoch = story.leases[i].seen().epoch;
        if (!taker.attempt_id.empty()) continue;  // an earlier receive with this ID may have made the lease
        const int64_t wall_ms = options.started_wall_ms_at(taker.returned_ns);
        ReadyTime time{never_ns, taker.invoked_ns, &taker, i > 0, true};
        if (i == 0 && epoch.value == 1 && !story.sends.empty()) {
            std::tie(time.from_ns, time.timed) = due_after_send(index, story);
        } else if (i > 0 && wall_ms != 0) {
            const OpPart& before = story.leases[i - 1];
            if (epoch != before.seen().epoch.next() || (fifo && before.op->seen.size() > 1)) continue;
            if (may_have_used_up_receives(index, before, taker)) continue;
            time.from_ns = std::max(latest_lease_end(index, story, before, wall_ms), before.op->returned_ns);
        }
        if (time.from_ns >= taker.returned_ns || (time.timed && wall_ms == 0)) continue;
        if (time.timed) time.from_ns = plus_bounded_ms(time.from_ns, options.clock_slack_ms);
        times.push_back(time);
    }
}

// Returns when a message of a FIFO queue had certainly been deleted or purged; never_ns if that is not known.
int64_t certainly_gone_at(const HistoryIndex& index, const MessageStory& story) {
    int64_t gone_ns = never_ns;
    for (const OpPart& use : story.deletes) {
        if (use.op->ok() && use.use().result == ErrorCode::ok) gone_ns = std::min(gone_ns, use.op->returned_ns);
    }
    const Operation& send = *story.sends[0].op;
    const std::vector<const Operation*>& purges = index.queue(send.queue).purges;
    const auto later = std::ranges::upper_bound(purges, send.returned_ns, {}, &Operation::invoked_ns);
    const auto purge = std::find_if(later, purges.end(), [](const Operation* op) { return op->ok(); });
    return purge == purges.end() ? gone_ns : std::min(gone_ns, (*purge)->returned_ns);
}

// Returns from when on each queue name may have held messages that no response names, if it ever did.
std::map<std::string, int64_t> first_unknown_arrivals(const HistoryIndex& index) {
    std::map<std::string, int64_t> queues;
    for (const auto& [name, queue] : index.queues()) {
        if (queue.takes_transfers()) queues[name] = 0;
    }
    for (const Operation& op : index.history().operations) {
        const bool unknown = op.kind == OpKind::send && op.possible() && (!op.ok() || op.sqs.doubtful > 0);
        if (unknown) queues.try_emplace(op.queue, op.invoked_ns);
    }
    return queues;
}

// A redrive borrows messages, and returns them if it fails.
int64_t first_redrive_at(const QueueStory& queue) {
    const auto first = std::ranges::find_if(queue.redrives, [](const Operation* op) { return op->possible(); });
    return first == queue.redrives.end() ? never_ns : (*first)->invoked_ns;
}

// Takes the messages of FIFO queues in the order of their numbers.
class GroupHeads {
public:
    explicit GroupHeads(const HistoryIndex& index) : index_(index), arrivals_(first_unknown_arrivals(index)) {}

    // Returns from when on the message was certainly the first of its group; never_ns if that is not known.
    int64_t add(QueueId queue, const MessageStory& story) {
        if (story.sends.empty()) return never_ns;
        const int64_t gone_ns = certainly_gone_at(index_, story);
        int64_t first_ns = 0;
        // A duplicate may name another group than the send that stored the message.
        for (const OpPart& send : story.sends) first_ns = std::max(first_ns, cleared_[{queue, send.sent().group_id}]);
        for (const OpPart& send : story.sends) {
            int64_t& cleared_ns = cleared_[{queue, send.sent().group_id}];
            cleared_ns = std::max(cleared_ns, gone_ns);
        }
        const auto unknown = arrivals_.find(story.queue);
        return unknown == arrivals_.end() || story.sends[0].op->returned_ns < unknown->second ? first_ns : never_ns;
    }

private:
    const HistoryIndex& index_;
    std::map<std::string, int64_t> arrivals_;
    std::map<std::pair<QueueId, std::string_view>, int64_t> cleared_;  // when all its messages so far were gone
};

}  // namespace

std::map<std::string, std::vector<ReadyTime>> ready_times(const HistoryIndex& index, const CheckOptions& options) {
    std::map<std::string, std::vector<ReadyTime>> queues;
    GroupHeads heads(index);
    std::vector<ReadyTime> found;
    for (const auto& [key, story] : index.messages()) {
        if (story.sends.empty() && story.leases.empty()) continue;
        const std::string& name = story.queue;
        const QueueStory& queue = index.queue(name);
        // Where the history does not create the queue, a group may be a tenant or a FIFO group.
        const bool fifo = queue.fifo || (!index.timeline().queue(name).known() && !story.leases.empty() &&
                                         !story.leases[0].seen().group_id.empty());
        const int64_t first_ns = fifo ? heads.add(key.first, story) : 0;
        found.clear();
        add_times_of_message(index, options, story, fifo, found);
        for (ReadyTime& time : found) {
            time.from_ns = std::max(time.from_ns, first_ns);
            if (time.from_ns < time.taker->returned_ns && time.taker->returned_ns < first_redrive_at(queue)) {
                queues[name].push_back(time);
            }
        }
    }
    return queues;
}

}  // namespace quern::harness
