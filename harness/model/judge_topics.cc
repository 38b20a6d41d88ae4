// Q37: each recipient of a published message stays in its subscription's backlog until a queue has taken its copy, or
// until it is discarded. Who the recipients must be, and why one may be given up, is checked with the TopicJournal.
#include <fmt/format.h>

#include <algorithm>

#include "harness/model/group_judge.h"

namespace quern::harness {

namespace {

using Fate = TopicJournal::Fate;

// A subscription's id never equals a queue's, so it serves as the source of its batches.
QueueId as_source(SubscriptionId subscription) { return QueueId(subscription.value); }

bool is_pending(const ReferenceQueue& topic, MessageSeq seq) {
    return std::ranges::any_of(topic.backlogs, [seq](const auto& one) { return one.second.pending.contains(seq); });
}

}  // namespace

void GroupJudge::publish(const queue::Command& command, ReferenceQueue& topic, const queue::SendEntry& entry,
                         const queue::Route& route, queue::SendResult result, bool stored) {
    if (effects_.topics) {
        effects_.topics->publishes.push_back(
            {now_ns_, command.queue, command.record_version, ContentHash::of(entry).whole, route, result, stored});
    }
    if (!stored) return;
    const MessageSeq seq = topic.next_seq().prev();
    for (const queue::Recipient& recipient : route.recipients)
        topic.backlogs[recipient.subscription].pending[seq] = recipient.raw;
    if (route.recipients.empty()) topic.remove(seq, &queue::Counters::deleted);
}

void GroupJudge::leave_backlog(QueueId id, ReferenceQueue& topic, SubscriptionId subscription, MessageSeq seq,
                               Fate fate) {
    std::map<MessageSeq, bool>& pending = topic.backlogs.at(subscription).pending;
    pending.erase(seq);
    if (pending.empty()) topic.backlogs.erase(subscription);
    if (!is_pending(topic, seq)) topic.remove(seq, &queue::Counters::deleted);
    if (!effects_.topics) return;
    if (fate == Fate::discarded) effects_.topics->endings.push_back({now_ns_, {id, seq}, subscription, fate});
    TopicJournal::Totals& totals = effects_.topics->totals[id];
    ++totals.counts[fate];
    totals.changed_ns = now_ns_;
}

void GroupJudge::begin_delivery(QueueId id, ReferenceQueue& topic, const queue::BeginTransfer& begin,
                                const queue::BeginReply& reply) {
    if (reply.taken.empty()) return;
    const auto backlog = topic.backlogs.find(begin.subscription);
    if (backlog == topic.backlogs.end()) return found("Q37", "a subscription without a backlog gets a batch");
    if (backlog->second.batch != 0) found("Q37", "a subscription's batch begins while another is in flight");
    if ((topic.attributes.paused & receives_paused) != 0) found("Q29", "a paused topic begins a delivery");
    if (begin.diverts_through && reply.taken.back() > begin.diverts_through)
        found("Q38", "a message is diverted that was published after the cause had been seen");
    backlog->second.batch = ++topic.batches;
    Effects::Batch& batch = effects_.batches[{as_source(begin.subscription), topic.batches}] = {
        .target = begin.target, .topic = id, .diverts = static_cast<bool>(begin.diverts_through)};
    auto next = backlog->second.pending.begin();
    for (const MessageSeq seq : reply.taken) {
        if (next == backlog->second.pending.end() || (next++)->first != seq)
            return found("Q37", fmt::format("message {} is in a batch, but is not next in its backlog", seq.value));
        batch.messages[seq] = *topic.find(seq);
    }
}

void GroupJudge::admit_delivery(QueueId id, ReferenceQueue& queue, const queue::AdmitTransfer& admit,
                                Effects::Batch& batch) {
    queue::AdmitReply& expected = *batch.judged;
    auto next = batch.messages.begin();
    for (size_t i = 0; i < admit.entries.size() && expected.obstacle == ErrorCode::ok; ++i) {
        if (next == batch.messages.end() || (next++)->first != admit.numbers[i])
            return found("Q37", "a queue is offered other messages than those of the batch");
        const ErrorCode room = queue.admit(admit.entries[i].content.size(), time_.ms, removals_left_,
                                           effects_.bounds.removals_per_message_min, batch.diverts);
        expected.obstacle = queue.live().empty() ? ErrorCode::ok : room;
        if (expected.obstacle != ErrorCode::ok) return;
        const MessageSeq copy = store(id, queue, admit.entries[i], batch.diverts ? 0 : queue.attributes.delay_ms, {});
        batch.taken.insert(expected.through = admit.numbers[i]);
        if (!effects_.topics) continue;
        effects_.topics->endings.push_back({now_ns_,
                                            {batch.topic, expected.through},
                                            SubscriptionId(admit.source.value),
                                            batch.diverts ? Fate::diverted : Fate::delivered,
                                            {id, copy}});
    }
}

void GroupJudge::end_delivery(QueueId id, ReferenceQueue& topic, const queue::EndTransfer& end) {
    const auto backlog = topic.backlogs.find(end.subscription);
    if (end.batch == 0 || backlog == topic.backlogs.end() || backlog->second.batch != end.batch) return;
    backlog->second.batch = 0;
    const Effects::Batch& batch = effects_.batches.at({as_source(end.subscription), end.batch});
    for (const auto& [seq, message] : batch.messages) {
        const bool is_there = batch.taken.contains(seq);
        if (seq <= end.through) {
            if (!is_there) found("Q37", fmt::format("message {} leaves a backlog, and no queue has it", seq.value));
            leave_backlog(id, topic, end.subscription, seq, batch.diverts ? Fate::diverted : Fate::delivered);
        } else if ((is_there || !batch.judged) && !effects_.dropped.contains(batch.target)) {
            found("Q37", fmt::format("message {} stays in a backlog, though its queue has it, or may still take it",
                                     seq.value));
        }
    }
}

void GroupJudge::discard_backlog(QueueId id, ReferenceQueue& topic, const queue::DiscardBacklog& discard,
                                 const queue::PurgeReply& reply) {
    std::vector<MessageSeq> allowed;
    if (const auto backlog = topic.backlogs.find(discard.subscription); backlog != topic.backlogs.end()) {
        const auto batch = effects_.batches.find({as_source(discard.subscription), backlog->second.batch});
        for (const auto& [seq, raw] : backlog->second.pending) {
            const bool is_in_flight = batch != effects_.batches.end() && batch->second.messages.contains(seq);
            if (seq <= discard.through && !is_in_flight) allowed.push_back(seq);
        }
    }
    if (reply.purged > allowed.size() || (reply.purged == 0 && !allowed.empty())) {
        found("Q38", fmt::format("a discard up to message {} removes {} messages, of {} that it may remove",
                                 discard.through.value, reply.purged, allowed.size()));
    }
    allowed.resize(std::min<size_t>(allowed.size(), reply.purged));
    for (const MessageSeq seq : allowed) leave_backlog(id, topic, discard.subscription, seq, Fate::discarded);
}

}  // namespace quern::harness
