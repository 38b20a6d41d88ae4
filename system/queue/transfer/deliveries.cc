// A topic delivers its messages by the three commands of transfers.cc. Each subscription is a source of its own, with
// one batch at a time, so subscriptions progress independently and each gets its messages in order. A message leaves the
// topic when its last recipient is done with it.
#include "system/base/planted/planted_bug.h"
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

namespace {

BacklogStatus status_of(const QueueData& data, SubscriptionId subscription, const Backlog& backlog) {
    const MessageSeq first = backlog.next({});
    return {subscription, backlog.size, first, backlog.last(), {data.table.find(first)->sent_ms}, backlog.obstacle};
}

}  // namespace

bool QueueData::has_deliveries() const {
    const auto* one = extras ? extras->backlogs.all().first() : nullptr;
    while (one != nullptr && !delivers(one->value)) one = extras->backlogs.all().after(one->key);
    return one != nullptr;
}

Transfers topic_transfers(const QueueData& data) {
    if (!data.extras) return {};
    const Backlogs& backlogs = data.extras->backlogs;
    Transfers transfers{.leaving = backlogs.pending(),
                        .moved = data.extras->moved,
                        .diverted = backlogs.diverted,
                        .discarded = backlogs.discarded};
    for (const auto* one = backlogs.all().first(); one != nullptr; one = backlogs.all().after(one->key)) {
        transfers.backlogs.push_back(status_of(data, one->key, one->value));
    }
    return transfers;
}

TransferWork delivery_work(const QueueData& data, SubscriptionId subscription) {
    const Backlog* backlog = data.backlog_of(subscription);
    if (backlog == nullptr) return {};
    TransferWork work{.obstacle = backlog->obstacle, .backlog = status_of(data, subscription, *backlog)};
    if (!backlog->batch) return work;
    work.batch = backlog->batch->number;
    work.target = backlog->batch->target;
    work.begun = backlog->batch->begun;
    work.diverts = backlog->batch->diverts;
    for (const MessageSeq seq : backlog->batch_messages()) work.raw.push_back(backlog->is_raw(seq) ? 1 : 0);
    return work;
}

// A message without recipients only takes a number and a deduplication id.
void QueueState::fan_out(ApplyContext& ctx, MessageSeq seq, const std::vector<Recipient>& recipients) {
    if (recipients.empty()) return take_out(ctx, seq, data_.edit().counters.deleted);
    QueueExtras& own = extras();
    if (PLANTED(delivery_batches_restart) && own.backlogs.all().empty()) own.batches = 0;
    for (const Recipient& recipient : recipients) {
        const bool is_new = own.backlogs.add(seq, recipient);
        QUERN_ASSERT(is_new);
        ctx.hash.add(2 * recipient.subscription.value + (recipient.raw ? 1 : 0));
    }
}

void QueueState::leave_backlog(ApplyContext& ctx, MessageSeq seq, SubscriptionId subscription) {
    ctx.hash.add(seq.value);
    if (extras().backlogs.remove(seq, subscription) && !PLANTED(delivered_message_stays))
        return take_out(ctx, seq, data_.edit().counters.deleted);
    if (PLANTED(published_body_freed_early))
        ctx.dead.push_back(data_->delivery_of(seq, *data_->table.find(seq)).content);
}

BeginReply QueueState::begin_delivery(ApplyContext& ctx, const BeginTransfer& command) {
    const Backlog* backlog = data_->backlog_of(command.subscription);
    if (backlog == nullptr || backlog->batch || !command.target || !data_->delivers(*backlog)) return {};
    const bool diverts = static_cast<bool>(command.diverts_through);
    const MessageSeq through = diverts && !PLANTED(discard_without_bound) ? command.diverts_through : no_message;
    // One message is enough to see whether an obstacle has gone.
    const size_t count_max = backlog->obstacle == ErrorCode::ok ? ctx.bounds.transfer_messages_max : 1;
    BeginReply reply;
    uint64_t bytes = 0;
    for (MessageSeq seq = backlog->next({}); seq && seq <= through && reply.taken.size() < count_max;
         seq = backlog->next(seq.next())) {
        bytes += data_->table.find(seq)->size_bytes;
        if (!reply.taken.empty() && bytes > ctx.bounds.transfer_bytes_max) break;
        reply.taken.push_back(seq);
    }
    if (reply.taken.empty()) return reply;
    QueueExtras& own = extras();
    own.backlogs.set_batch(command.subscription,
                           DeliveryBatch{++own.batches, command.target, diverts, ctx.time, reply.taken.back()});
    for (const uint64_t number :
         {own.batches, command.subscription.value, command.target.value, reply.taken.back().value})
        ctx.hash.add(number);
    return reply;
}

void QueueState::end_delivery(ApplyContext& ctx, const EndTransfer& command) {
    const Backlog* backlog = data_->backlog_of(command.subscription);
    if (backlog == nullptr || (command.batch != 0 && (!backlog->batch || backlog->batch->number != command.batch)))
        return;
    const std::vector<MessageSeq> messages = command.batch != 0 ? backlog->batch_messages() : std::vector<MessageSeq>();
    const bool diverts = command.batch != 0 && backlog->batch->diverts;
    QueueExtras& own = extras();
    if (command.batch != 0) own.backlogs.set_batch(command.subscription, std::nullopt);
    own.backlogs.set_obstacle(command.subscription, command.obstacle);
    ctx.hash.add(command.subscription.value);
    ctx.hash.add(static_cast<uint64_t>(command.obstacle));
    for (const MessageSeq seq : messages) {
        if (seq > command.through) break;
        ++(diverts ? own.backlogs.diverted : own.moved);
        leave_backlog(ctx, seq, command.subscription);
    }
}

// A batch in flight stays: only its target can say what became of it.
Reply QueueState::discard_backlog(ApplyContext& ctx, const DiscardBacklog& command) {
    const MessageSeq through = PLANTED(discard_without_bound) ? no_message : command.through;
    PurgeReply reply;
    for (; reply.purged < ctx.bounds.swept_per_entry_max; ++reply.purged) {
        const Backlog* backlog = data_->backlog_of(command.subscription);
        if (backlog == nullptr) break;
        const MessageSeq seq = backlog->next(backlog->batch ? backlog->batch->last.next() : MessageSeq{});
        if (!seq || seq > through) break;
        ++extras().backlogs.discarded;
        leave_backlog(ctx, seq, command.subscription);
    }
    ctx.hash.add(command.subscription.value);
    return {reply};
}

}  // namespace quern::queue
