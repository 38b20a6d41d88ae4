// Leases: handing out, deleting, extending.
#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/queue/group_state.h"
#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

Result<void> check_receive(const Receive& command) {
    if (command.messages_max < 1 || command.messages_max > limits::receive_entries_max) {
        return fail(Error(ErrorCode::invalid_argument, "number of messages out of range", limits::receive_entries_max,
                          command.messages_max));
    }
    if (command.visibility_ms < -1 || (command.visibility_ms > visibility_ms_max && !PLANTED(lease_without_end))) {
        return fail(Error(ErrorCode::invalid_argument, "visibility timeout out of range", visibility_ms_max,
                          command.visibility_ms));
    }
    return {};
}

Reply QueueState::receive(ApplyContext& ctx, const Receive& command) {
    if (Result<void> valid = check_receive(command); !valid) return {std::move(valid.error())};
    const Attributes& a = data_->attributes;
    const int64_t visibility_ms = command.visibility_ms < 0 ? a.visibility_ms : command.visibility_ms;
    if (command.attempt) {
        std::vector<MessageSeq> earlier = attempted(command.attempt, ctx.time);
        if (earlier.size() > command.messages_max) earlier.resize(command.messages_max);
        if (!earlier.empty()) return {repeat_attempt(ctx, earlier, visibility_ms)};
    }
    ReceiveReply reply;
    MessageSeq seq = data_->next_to_receive(ctx.time);
    if (seq == no_message || (a.fifo && data_->at_lease_limit())) return {std::move(reply)};

    const uint64_t leased = data_->counters.leased;
    uint64_t count_max = command.messages_max;
    if (visibility_ms > 0) {  // else nothing stays leased, and the limit does not matter
        if (leased >= a.leased_messages_max && !PLANTED(lease_limit_ignored)) {
            return {Error(ErrorCode::over_limit, "too many leased messages",
                          static_cast<int64_t>(a.leased_messages_max), static_cast<int64_t>(leased))};
        }
        if (!PLANTED(lease_limit_ignored)) count_max = std::min(count_max, a.leased_messages_max - leased);
    }
    if (data_->has_lanes() || a.receives_max != 0) return {receive_in_order(ctx, command, count_max, visibility_ms)};
    reply.deliveries.reserve(std::min(count_max, data_->counters.ready));
    uint64_t bytes = 0;
    while (seq != no_message && reply.deliveries.size() < count_max) {
        bytes += data_->table.find(seq)->size_bytes;
        if (!reply.deliveries.empty() && bytes > command.bytes_max) break;
        hand_out(ctx, seq, visibility_ms, reply);
        seq = data_->table.next_ready(seq.next());
    }
    return {std::move(reply)};
}

void QueueState::hand_out(ApplyContext& ctx, MessageSeq seq, int64_t visibility_ms, ReceiveReply& reply) {
    QueueData& d = data_.edit();
    // A lease of no time is over at once: the message stays ready, with its epoch and count raised.
    const bool leased = visibility_ms > 0;
    MessageRecord& r = d.table.edit(seq, leased ? MessageState::leased : MessageState::ready);
    // After 2^32 - 1 leases the number stays; by then receipts of that age are long over.
    if (r.epoch != UINT32_MAX) ++r.epoch;
    r.received_ms = ctx.time.ms;
    if (r.epoch == 1) r.first_received_ms = ctx.time.ms;
    ++d.counters.received;
    if (leased) {
        begin_lease(seq, r, ctx.time.ms + visibility_ms);
    } else {
        became_ready_ = true;
    }
    reply.deliveries.push_back(d.delivery_of(seq, r));
    reply.deliveries.back().leased_until = ClusterTime{ctx.time.ms + visibility_ms};
    ctx.hash.add(seq.value);
    ctx.hash.add(uint64_t{r.epoch});
    if (leased) staged(seq, Stage::ready, Stage::leased);
}

// The message was ready, and the table shows it as leased already.
void QueueState::begin_lease(MessageSeq seq, MessageRecord& record, int64_t until_ms) {
    QueueData& d = data_.edit();
    record.due_ms = until_ms;
    due_.add(until_ms, seq);
    --d.counters.ready;
    ++d.counters.leased;
    d.leased_bytes += record.size_bytes;
    if (!d.attributes.fifo) spared_before_ = std::min(spared_before_, seq);
}

ReceiveReply QueueState::redeliver(ClusterTime now, const ReceiveReply& first) const {
    ReceiveReply reply;
    for (const Delivery& d : first.deliveries) {
        const MessageRecord* r = data_->table.find(d.seq);
        if (r == nullptr || r->epoch != d.epoch.value || is_leaving(*r)) continue;
        if (r->due_ms <= now.ms && !PLANTED(repetition_revives_lease)) continue;
        if (data_->has_expired(*r, now)) continue;
        reply.deliveries.push_back(data_->delivery_of(d.seq, *r));
    }
    return reply;
}

// True if the receipt is for another queue, or for a message that this queue never held.
bool QueueState::foreign(const Receipt& receipt) const {
    return (receipt.queue != id_ && !PLANTED(receipt_of_any_queue)) || receipt.seq.value == 0 ||
           receipt.seq >= data_->next_seq() || receipt.epoch.value == 0;
}

namespace {

Error batch_error(size_t count) {
    if (count == 0) return Error(ErrorCode::batch_empty);
    return Error(ErrorCode::batch_too_large, "too many receipts", limits::batch_entries_max,
                 static_cast<int64_t>(count));
}

bool batch_allowed(size_t count) { return count > 0 && count <= limits::batch_entries_max; }

}  // namespace

Reply QueueState::remove(ApplyContext& ctx, const Delete& command) {
    if (!batch_allowed(command.receipts.size())) return {batch_error(command.receipts.size())};
    DeleteReply reply;
    reply.results.reserve(command.receipts.size());
    if (data_->extras) data_->extras->prefetch(command);
    const uint64_t ignored_before = data_->counters.late_deletes_ignored;
    for (const Receipt& receipt : command.receipts) {
        reply.results.push_back(remove_one(ctx, receipt, command.accepts_late));
    }
    reply.late_ignored = static_cast<uint32_t>(data_->counters.late_deletes_ignored - ignored_before);
    return {std::move(reply)};
}

// Deletes a message. In a standard queue its receipt counts until the next receive delivers the message, also after its
// lease has ended; with `accepts_late` it counts for good. In a FIFO queue it counts only during the lease.
ErrorCode QueueState::remove_one(ApplyContext& ctx, const Receipt& receipt, bool accepts_late) {
    if (foreign(receipt)) return ErrorCode::receipt_invalid;
    const MessageRecord* r = data_->table.find(receipt.seq);
    if (r == nullptr) return ErrorCode::ok;
    if (PLANTED(body_freed_on_stale_delete)) ctx.dead.push_back({LogIndex{r->index}, r->offset_bytes, r->size_bytes});
    const bool is_held = r->epoch == receipt.epoch.value && r->due_ms > ctx.time.ms && !is_leaving(*r);
    if (data_->attributes.fifo && !is_held) return ErrorCode::receipt_stale;
    const bool has_expired = data_->has_expired(*r, ctx.time);
    const bool is_late = data_->is_lossless() && receipt.epoch.value < r->epoch;
    if (r->epoch != receipt.epoch.value && !(is_late && accepts_late) && !PLANTED(receipt_without_epoch)) {
        if (is_late && !has_expired) ctx.hash.add(++data_.edit().counters.late_deletes_ignored);
        return ErrorCode::ok;
    }
    if (!data_->is_lossless() && (is_leaving(*r) || has_expired)) return ErrorCode::ok;
    if (PLANTED(dead_letter_delete_ignored) && is_leaving(*r)) return ErrorCode::ok;
    // The other queue may have it already.
    if (is_leaving(*r) && data_->is_in_batch(receipt.seq) && !PLANTED(dead_letter_deleted))
        return ErrorCode::receipt_stale;
    // An expired one goes, too, or a longer retention could bring it back before it is swept.
    Counters& counters = data_.edit().counters;
    take_out(ctx, receipt.seq, has_expired ? counters.expired : counters.deleted);
    return ErrorCode::ok;
}

Reply QueueState::change_visibility(ApplyContext& ctx, const ChangeVisibility& command) {
    if (!batch_allowed(command.changes.size())) return {batch_error(command.changes.size())};
    ChangeVisibilityReply reply;
    reply.results.reserve(command.changes.size());
    for (const VisibilityChange& change : command.changes) {
        reply.results.push_back(change_one(ctx, change, command.renews_expired));
    }
    return {std::move(reply)};
}

// Changes when a lease ends: at most 12 h after its receive. A lease that has expired can be changed only with
// `renews_expired`. It then begins again under the same receipt, and does not count as a receive.
ErrorCode QueueState::change_one(ApplyContext& ctx, const VisibilityChange& change, bool renews_expired) {
    if (foreign(change.receipt)) return ErrorCode::receipt_invalid;
    const bool keeps_lease = change.visibility_ms == lease_as_it_is && !change.error.empty();
    if ((change.visibility_ms < 0 && !keeps_lease) || change.visibility_ms > visibility_ms_max ||
        !is_last_error(change.error)) {
        return ErrorCode::invalid_argument;
    }
    const MessageSeq seq = change.receipt.seq;
    const MessageRecord* seen = data_->table.find(seq);
    if (seen == nullptr || seen->epoch != change.receipt.epoch.value) return ErrorCode::receipt_stale;
    const bool may_renew = renews_expired && !keeps_lease && data_->is_lossless() && !data_->attributes.fifo;
    // A ready message's due time is 0: its lease is over.
    if ((seen->due_ms <= ctx.time.ms && !may_renew) || is_leaving(*seen) || data_->has_expired(*seen, ctx.time)) {
        return ErrorCode::receipt_stale;
    }
    const int64_t until_ms = ctx.time.ms + change.visibility_ms;
    if (!keeps_lease && until_ms > seen->received_ms + visibility_ms_max) return ErrorCode::invalid_argument;
    if (seen->due_ms == 0 && until_ms > ctx.time.ms && data_->at_lease_limit()) return ErrorCode::over_limit;
    if (!change.error.empty()) {
        extras().errors.edit(seq) = change.error;
        ctx.hash.add(as_bytes(change.error));
    }
    if (keeps_lease) return ErrorCode::ok;
    if (data_->extras && !PLANTED(changed_attempt_repeated)) extras().attempts.lease_changed(seq);
    end_lease_at(seq, until_ms, ctx.time);
    ctx.hash.add(seq.value);
    ctx.hash.add(static_cast<uint64_t>(until_ms));
    return ErrorCode::ok;
}

void QueueState::end_lease_at(MessageSeq seq, int64_t until_ms, ClusterTime now) {
    const int64_t before_ms = data_->table.find(seq)->due_ms;
    if (before_ms == 0) {
        if (until_ms <= now.ms) return;
        begin_lease(seq, data_.edit().table.edit(seq, MessageState::leased), until_ms);
        return staged(seq, Stage::ready, Stage::leased);
    }
    if (until_ms <= now.ms) return make_ready(seq, MessageState::leased);
    if (until_ms == before_ms) return;
    due_.remove(before_ms, seq);
    data_.edit().table.edit(seq, MessageState::leased).due_ms = until_ms;
    if (!PLANTED(extended_lease_never_ends)) due_.add(until_ms, seq);
}

}  // namespace quern::queue
