// A receive that follows the lanes, or may meet messages that have had all their receives.
#include "system/base/planted/planted_bug.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

// In a FIFO queue it takes the ready messages at the front of one group, before it goes on to the next.
ReceiveReply QueueState::receive_in_order(ApplyContext& ctx, const Receive& command, uint64_t count_max,
                                          int64_t visibility_ms) {
    const QueueData& d = data_.edit();
    ReceiveReply reply;
    uint64_t bytes = 0;
    MessageSeq follower = no_message;
    if (d.has_lanes()) d.extras->lanes.prefetch_line(count_max);
    while (reply.deliveries.size() < count_max) {
        const MessageSeq seq = follower != no_message ? follower : d.next_to_receive(ctx.time);
        if (seq == no_message) break;
        reply.cut_short = reply.passed.size() == ctx.bounds.passed_per_receive_max;
        if (reply.cut_short) break;
        if (d.attributes.fifo) follower = d.extras->lanes.member_after(d.mark_of(seq).lane, seq);
        if (pass_over(ctx, seq)) {
            reply.passed.push_back(seq);
        } else {
            bytes += d.table.find(seq)->size_bytes;
            if (!reply.deliveries.empty() && bytes > command.bytes_max) break;
            // A lease of no time lasts until the end of this command, so that no message comes twice in it.
            hand_out(ctx, seq, std::max<int64_t>(visibility_ms, 1), reply);
        }
        while (PLANTED(batch_skips_leased) && follower != no_message && stage_of(d.table, follower) != Stage::ready) {
            follower = d.extras->lanes.member_after(d.mark_of(follower).lane, follower);
        }
        if (follower != no_message && d.table.state(follower) != MessageState::ready) follower = no_message;
    }
    const bool is_attempt = d.attributes.fifo && command.attempt && !reply.deliveries.empty();
    if (is_attempt) extras().attempts.forget(command.attempt);
    uint32_t position = 0;
    for (Delivery& delivery : reply.deliveries) {
        if (visibility_ms == 0) {
            make_ready(delivery.seq, MessageState::leased);
            delivery.leased_until = ctx.time;
        } else if (is_attempt) {
            extras().attempts.add({command.attempt, position++}, delivery.seq);
        }
    }
    return reply;
}

// Returns true if the message must not be handed out. It has then expired, or is a dead letter.
bool QueueState::pass_over(ApplyContext& ctx, MessageSeq seq) {
    const MessageRecord& record = *data_->table.find(seq);
    if (data_->past_retention(record, ctx.time)) {
        take_out(ctx, seq, data_.edit().counters.expired);
        return true;
    }
    if (!data_->is_used_up(record)) return false;
    if (PLANTED(one_receive_too_many) && record.epoch == data_->attributes.receives_max) return false;
    set_aside(seq, dead_due_ms);
    ctx.hash.add(~seq.value);
    return true;
}

std::vector<MessageSeq> QueueState::attempted(const IdHash& attempt, ClusterTime now) const {
    const QueueData& d = *data_;
    if (!attempt || !d.extras || (d.attributes.paused & receives_paused) != 0) return {};
    std::vector<MessageSeq> messages = d.extras->attempts.messages_of(attempt);
    const auto stands = [&](MessageSeq seq) {
        const MessageRecord& record = *d.table.find(seq);
        return record.due_ms > now.ms && now.ms < record.received_ms + attempt_window_ms && !d.has_expired(record, now);
    };
    if (!std::ranges::all_of(messages, stands)) messages.clear();
    return messages;
}

// The leases begin anew, and keep their receipts.
ReceiveReply QueueState::repeat_attempt(ApplyContext& ctx, const std::vector<MessageSeq>& messages,
                                        int64_t visibility_ms) {
    ReceiveReply reply;
    for (const MessageSeq seq : messages) {
        Delivery& delivery = reply.deliveries.emplace_back(data_->delivery_of(seq, *data_->table.find(seq)));
        const int64_t latest_ms = data_->table.find(seq)->received_ms + visibility_ms_max;
        delivery.leased_until = ClusterTime{std::min(ctx.time.ms + visibility_ms, latest_ms)};
        end_lease_at(seq, delivery.leased_until.ms, ctx.time);
        ctx.hash.add(seq.value);
    }
    return reply;
}

}  // namespace quern::queue
