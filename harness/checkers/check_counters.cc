// Q14 and the queue size: compares every status, and every refusal of a full queue, with what clients know to have
// happened.
#include <algorithm>

#include <fmt/format.h>

#include "harness/checkers/checkers.h"
#include "harness/checkers/checkers_internal.h"
#include "harness/checkers/lease_times.h"

namespace quern::harness {

namespace {

// Counts events by time, so that each status costs two binary searches.
class Tally {
public:
    void add(int64_t at_ns, uint64_t count) { events_.emplace_back(at_ns, count); }
    void seal() {
        std::sort(events_.begin(), events_.end());
        uint64_t sum = 0;
        for (auto& [at, count] : events_) count = sum += count;
    }
    uint64_t before(int64_t at_ns) const {
        auto it = std::lower_bound(events_.begin(), events_.end(), std::pair{at_ns, uint64_t{0}});
        return it == events_.begin() ? 0 : std::prev(it)->second;
    }

private:
    std::vector<std::pair<int64_t, uint64_t>> events_;
};

struct QueueTally {
    Tally asked;  // by invocation, whatever incarnation took it
    Tally deletions;
    // What the queue may hold at most: messages that may have been accepted, by invocation, without those that were
    // deleted for certain, by return.
    Tally offered;
    Tally offered_bytes;
    Tally gone;
    Tally gone_bytes;
    Tally maybe_late;  // deletes that may have been ignored as late, by invocation
};
struct IncarnationTally {
    Tally accepted;  // by return
    Tally delivered;
    Tally late;  // deletes that were certainly ignored as late
};

class CounterCheck {
public:
    CounterCheck(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict)
        : index_(index), options_(options), verdict_(verdict) {}

    void run() {
        for (const Operation& op : index_.history().operations) count(op);
        for (const auto& [key, story] : index_.messages()) count_message(key, story);
        for (auto& [name, tally] : queues_) {
            for (Tally* one : {&tally.asked, &tally.deletions, &tally.offered, &tally.offered_bytes, &tally.gone,
                               &tally.gone_bytes, &tally.maybe_late}) {
                one->seal();
            }
        }
        for (auto& [id, tally] : incarnations_) {
            tally.accepted.seal();
            tally.delivered.seal();
            tally.late.seal();
        }
        for (const auto& [name, story] : index_.queues()) {
            for (const Operation* op : story.statuses) {
                if (op->ok()) judge(*op, story);
            }
        }
        for (const Operation& op : index_.history().operations) judge_refusals(op);
    }

private:
    // A label counts toward the size of a queue.
    static uint64_t stored_bytes_max(const SentMessage& sent) {
        constexpr uint64_t label_bytes_max = 8;  // without its texts
        const bool has_label = !sent.group_id.empty() || !sent.dedup_id.empty() || sent.priority != 0;
        return sent.size_bytes + (has_label ? label_bytes_max + sent.group_id.size() + sent.dedup_id.size() : 0);
    }
    // So does the trace header that a gateway adds.
    static uint64_t trace_bytes_max(const Operation& op) { return op.is_sqs() ? 300 : 0; }

    void count(const Operation& op) {
        if (op.kind == OpKind::send && op.possible()) {
            QueueTally& tally = queues_[op.queue];
            const uint64_t times = was_retried(op) && index_.queue(op.queue).partitioned ? 2 : 1;
            tally.asked.add(op.invoked_ns, times * op.sent.size());
            for (size_t i = 0; i < op.sent.size(); ++i) {
                const OpPart send{&op, i};
                if (!send.accepted() && !send.in_doubt()) continue;
                const uint64_t copies = index_.may_reach_next_queue(op) ? 2 : times;
                tally.offered.add(op.invoked_ns, copies);
                tally.offered_bytes.add(op.invoked_ns, copies * (stored_bytes_max(op.sent[i]) + trace_bytes_max(op)));
            }
        }
        if (op.kind == OpKind::remove && op.possible()) {
            queues_[op.queue].deletions.add(op.invoked_ns, op.receipts.size());
        }
    }

    void count_message(MessageKey key, const MessageStory& story) {
        if (story.queue.empty()) {
            // No recorded response shows the message, but a hostile client may have received it and tried to delete it.
            for (const OpPart& deletion : story.deletes) allow_late(deletion.op->queue, *deletion.op);
            return;
        }
        IncarnationTally& tally = incarnations_[key.first];
        tally.accepted.add(story.known_ns(), 1);
        for (size_t i = 0; i < story.leases.size(); ++i) {
            const bool repeats = i > 0 && story.leases[i - 1].seen().epoch == story.leases[i].seen().epoch;
            if (!repeats) tally.delivered.add(story.leases[i].op->returned_ns, 1);
        }
        count_deletes(story, tally);
    }

    // Raises the upper bound of late deletes, and returns true, if the queue can have ignored this delete.
    // Each attempt of a call that the group cannot recognise counts by itself, so only native calls have a bound.
    bool allow_late(const std::string& queue, const Operation& op) {
        constexpr uint64_t any_number = 1'000'000;
        if (!op.possible() || index_.queue(queue).fifo || !index_.late_deletes(op).may_ignore) return false;
        queues_[queue].maybe_late.add(op.invoked_ns, op.is_sqs() || op.hostile ? any_number : 1);
        return true;
    }

    void count_if_late(const MessageStory& story, const OpPart& deletion, IncarnationTally& tally) {
        const Operation& op = *deletion.op;
        if (!allow_late(story.queue, op) || !op.ok() || deletion.use().result != ErrorCode::ok) return;
        if (!certainly_late_and_ignored(index_, story, deletion)) return;
        // A later receive shows that the message was still there, unless a longer retention has brought it back.
        const Operation& later = *story.leases.back().op;
        const QueueTimeline& timeline = index_.timeline().queue(story.queue);
        const Interval between{op.invoked_ns, later.returned_ns};
        if (later.invoked_ns > op.returned_ns &&
            timeline.least(Attribute::retention_ms, between) == timeline.most(Attribute::retention_ms, between)) {
            tally.late.add(op.returned_ns, 1);
        }
    }

    // Once a lease has ended, a delayed duplicate of an earlier receive may take the message without any client seeing it
    // (docs/concepts/guarantees.md, "Limits of idempotent retries").
    bool may_follow_a_duplicate(const MessageStory& story, const OpPart& deletion) const {
        if (index_.queue(story.queue).fifo || !index_.late_deletes(*deletion.op).may_ignore) return false;
        return std::ranges::none_of(story.leases, [&](const OpPart& lease) {
            return lease.seen().epoch == deletion.use().receipt.epoch &&
                   applied_at_most(options_, *deletion.op) < ends_at_least(index_, options_, story, lease);
        });
    }

    void count_deletes(const MessageStory& story, IncarnationTally& incarnation) {
        const Operation* first = nullptr;
        for (const OpPart& part : story.deletes) {
            const bool deleted = certainly_removed(index_, story, part) && !may_follow_a_duplicate(story, part);
            if (!deleted) count_if_late(story, part, incarnation);
            if (deleted && (first == nullptr || part.op->returned_ns < first->returned_ns)) first = part.op;
        }
        if (first == nullptr) return;
        QueueTally& tally = queues_[first->queue];
        tally.gone.add(first->returned_ns, 1);
        if (const OpPart* send = index_.sender(story))
            tally.gone_bytes.add(first->returned_ns, send->sent().size_bytes);
    }

    // A queue may refuse a message as too much only if it can have been full at some moment of the call. In a FIFO queue
    // the later entries of the group are refused with it.
    void judge_refusals(const Operation& op) {
        if (op.kind != OpKind::send || !op.returned()) return;
        for (const SentMessage& sent : op.sent) {
            const ErrorCode error = op.ok() ? sent.error : op.error;
            if (error != ErrorCode::queue_full) continue;
            if (!may_be_full(op, stored_bytes_max(sent) + trace_bytes_max(op))) {
                return verdict_.add("S1", "a queue that cannot have been full refused a message: " + to_string(op),
                                    op.returned_ns);
            }
            if (index_.queue(op.queue).fifo) return;
        }
    }

    bool may_be_full(const Operation& op, uint64_t bytes) {
        const QueueTimeline& timeline = index_.timeline().queue(op.queue);
        if (!timeline.known()) return true;
        const bool any_amount = index_.queue(op.queue).takes_transfers();
        const QueueTally& tally = queues_[op.queue];
        const auto reaches = [&](Attribute limit, uint64_t amount) {
            return timeline.of(limit).any(during(op), [&](int64_t most) {
                return most != 0 && (any_amount || amount > static_cast<uint64_t>(most));
            });
        };
        return reaches(Attribute::queue_messages_max,
                       tally.offered.before(op.returned_ns) - tally.gone.before(op.invoked_ns) + 1) ||
               reaches(Attribute::queue_bytes_max,
                       tally.offered_bytes.before(op.returned_ns) - tally.gone_bytes.before(op.invoked_ns) + bytes);
    }

    // A message that moves to another queue counts as deleted here, and as sent there. A partitioned queue reports the id
    // of its first partition, which lives as long as the queue.
    void judge(const Operation& op, const QueueStory& story) {
        const queue::Counters& c = op.counters;
        const QueueTally& all = queues_[op.queue];
        expect(op, story.takes_transfers() || c.live() <= all.offered.before(op.returned_ns),
               "more messages than were sent");
        if (op.is_sqs()) return;
        const uint64_t gone = c.deleted + c.expired + c.purged + c.dropped;
        expect(op, c.sent == c.live() + gone, "messages sent are not all live or gone");
        expect(op, c.live() > 0 || c.live_bytes == 0, "an empty queue holds bytes");
        const IncarnationTally& mine = incarnations_[op.at.queue];
        expect(op, c.sent >= mine.accepted.before(op.invoked_ns), "fewer sent than were accepted");
        expect(op, story.takes_transfers() || c.sent <= all.asked.before(op.returned_ns),
               "more sent than clients asked for");
        expect(op, c.received >= mine.delivered.before(op.invoked_ns), "fewer received than were delivered");
        expect(op, !story.targets.empty() || c.deleted <= all.deletions.before(op.returned_ns),
               "more deleted than clients asked for");
        expect(op, c.late_deletes_ignored >= mine.late.before(op.invoked_ns), "fewer late deletes than were ignored");
        expect(op, c.late_deletes_ignored <= all.maybe_late.before(op.returned_ns),
               "more late deletes than can have been ignored");
        const QueueTimeline& timeline = index_.timeline().queue(op.queue);
        expect(op, c.dropped == 0 || timeline.may_be(Attribute::overflow, 1, {0, op.returned_ns}),
               "dropped from a queue that rejects");
        judge_size(op, story);
    }

    // A limit holds unless it was higher before. An empty queue takes one transferred message of any size.
    void judge_size(const Operation& op, const QueueStory& story) {
        const auto exceeds = [&](Attribute attribute, uint64_t limit, uint64_t amount) {
            return limit != 0 && amount > limit && std::ranges::none_of(story.settings, [&](const Operation* set) {
                       return set->possible() && set->invoked_ns < op.returned_ns &&
                              (set->attribute_mask & mask_of(attribute)) != 0;
                   });
        };
        const QueueAttributes& a = op.attributes;
        const bool many = exceeds(Attribute::queue_messages_max, a.queue_messages_max, op.counters.live());
        const bool much = exceeds(Attribute::queue_bytes_max, a.queue_bytes_max, op.counters.live_bytes) &&
                          (op.counters.live() > 1 || !story.takes_transfers());
        if (!many && !much) return;
        verdict_.add("S1",
                     fmt::format("the queue holds {} messages, {} bytes; it may hold {} and {}: "
                                 "{}",
                                 op.counters.live(), op.counters.live_bytes, a.queue_messages_max, a.queue_bytes_max,
                                 to_string(op)),
                     op.returned_ns);
    }

    void expect(const Operation& op, bool holds, const char* what) {
        if (!holds) verdict_.add("Q14", fmt::format("{}: {}", what, to_string(op)), op.returned_ns);
    }

    const HistoryIndex& index_;
    const CheckOptions& options_;
    Verdict& verdict_;
    std::map<std::string, QueueTally> queues_;
    std::map<QueueId, IncarnationTally> incarnations_;
};

}  // namespace

void check_counters(const HistoryIndex& index, const CheckOptions& options, Verdict& verdict) {
    CounterCheck(index, options, verdict).run();
}

}  // namespace quern::harness
