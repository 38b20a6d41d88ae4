// What time makes due in one queue, and which messages retention and drop_oldest take next.
#include "system/base/planted/planted_bug.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

ClusterTime QueueState::due_deadline() const {
    const DueMessage* first = due_.first();
    return first == nullptr ? ClusterTime::never() : ClusterTime{first->due_ms};
}

size_t QueueState::sweep_due(ApplyContext& ctx, size_t count_max) {
    size_t count = 0;
    for (; count < count_max; ++count) {
        const DueMessage* first = due_.first();
        if (first == nullptr || first->due_ms > ctx.time.ms) break;
        const MessageSeq seq = first->seq;
        make_ready(seq, data_->table.state(seq));
        ctx.hash.add(seq.value);
    }
    return count;
}

// A lease that is over counts here until it is swept, which makes its message ready.
MessageSeq QueueState::next_to_expire() const {
    const QueueData& d = *data_;
    if (!d.is_lossless() || !d.extras) return d.table.next(MessageSeq{0});
    const auto is_spared = [&d](MessageSeq seq) {
        const Stage stage = stage_of(d.table, seq);
        if (stage == Stage::leased) return d.attributes.fifo && !PLANTED(retention_ends_fifo_lease);
        if (PLANTED(dead_letter_expires) && !d.is_in_batch(seq)) return false;
        return stage == Stage::dead || stage == Stage::redriven;
    };
    const MessageSeq ready = d.table.next_ready(MessageSeq{0});
    MessageSeq seq = d.table.next(spared_before_);
    for (; seq < ready && is_spared(seq); seq = d.table.next(spared_before_)) spared_before_ = seq.next();
    return std::min(seq, ready);
}

// Leased messages stay. So do those of a batch in transit, since the other queue may have them already.
MessageSeq QueueState::next_to_drop() const {
    const QueueData& d = *data_;
    if (PLANTED(leased_message_dropped)) return d.table.next(MessageSeq{0});
    const MessageSeq ready = d.table.next_ready(MessageSeq{0});
    MessageSeq delayed = d.table.next_delayed(MessageSeq{0});
    if (!d.is_lossless() || PLANTED(delayed_never_dropped)) return ready != no_message ? ready : delayed;
    while (delayed < ready && d.is_in_batch(delayed)) delayed = d.table.next_delayed(delayed.next());
    return std::min(ready, delayed);
}

void QueueState::drop_oldest(ApplyContext& ctx) {
    const MessageSeq victim = next_to_drop();
    QUERN_ASSERT(victim != no_message);
    take_out(ctx, victim, data_.edit().counters.dropped);
}

ClusterTime QueueState::excess_deadline() const {
    const QueueData& d = *data_;
    if (d.attributes.overflow == Overflow::drop_oldest && d.over_size() && d.counters.ready + d.counters.delayed > 0 &&
        next_to_drop() != no_message) {
        return ClusterTime{0};
    }
    const MessageSeq oldest = next_to_expire();
    if (oldest == no_message) return ClusterTime::never();
    return d.retention_end(*d.table.find(oldest));
}

size_t QueueState::sweep_excess(ApplyContext& ctx, size_t count_max) {
    size_t count = 0;
    for (; count < count_max; ++count) {
        const MessageSeq oldest = next_to_expire();
        if (oldest == no_message) break;
        const MessageRecord& record = *data_->table.find(oldest);
        if (!data_->past_retention(record, ctx.time)) break;
        if (PLANTED(retention_from_receive) && record.received_ms > record.sent_ms) break;
        take_out(ctx, oldest, data_.edit().counters.expired);
    }
    for (; count < count_max && excess_deadline() == ClusterTime{0}; ++count) drop_oldest(ctx);
    return count;
}

}  // namespace quern::queue
