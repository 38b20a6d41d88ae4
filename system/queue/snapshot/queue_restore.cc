// The messages of a backup come into a queue: with their past while it is closed to everybody else, or as new messages
// while it is in use.
#include <set>

#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/snapshot/backup_page.h"

namespace quern::queue {

namespace {

// Returns how many backlogs a topic has once these messages are in it.
size_t backlogs_with(const QueueData& topic, const std::vector<SavedMessage>& messages) {
    std::set<SubscriptionId> added;
    for (const SavedMessage& message : messages) {
        for (const SavedRecipient& one : message.recipients) {
            if (!topic.extras || topic.extras->backlogs.find(one.subscription) == nullptr)
                added.insert(one.subscription);
        }
    }
    return added.size() + (topic.extras ? topic.extras->backlogs.all().size() : 0);
}

}  // namespace

// The limits of the queue do not count, since the old cluster had these messages. Each keeps its past as far as that
// fits: none was sent in the future, or before the one in front of it.
void QueueState::restore_one(ApplyContext& ctx, const SavedMessage& message, const Label& label) {
    const MessageRecord* previous = data_->table.find(data_->next_seq().prev());
    const bool is_first = data_->table.size() == 0;
    const int64_t earliest_ms = previous != nullptr ? previous->sent_ms : is_first ? 0 : ctx.time.ms;
    SendEntry entry{message.content, message.body_bytes, 0, message.label_bytes};
    hash_label(entry, {});
    const QueueId source = label.origin ? message.source : QueueId{};
    const MessageSeq seq =
        append(ctx, entry, std::clamp<int64_t>(message.due.ms - ctx.time.ms, 0, span_ms_max), source);
    MessageRecord& record = data_.edit().table.edit(seq, data_->table.state(seq));
    record.sent_ms = std::clamp(message.sent.ms, earliest_ms, ctx.time.ms);
    record.epoch = std::min<uint32_t>(message.receive_count, INT32_MAX);
    if (record.epoch != 0)
        record.received_ms = record.first_received_ms = std::min(message.first_received, ctx.time).ms;
    ctx.hash.add(static_cast<uint64_t>(record.sent_ms) ^ record.epoch);
    if (data_->is_lossless() && message.batch != 0 && data_->is_used_up(record)) {
        set_aside(seq, dead_due_ms);
        ctx.hash.add(~seq.value);
    }
    for (const SavedRecipient& one : message.recipients) {
        extras().backlogs.add(seq, {one.subscription, one.raw});
        ctx.hash.add(one.subscription.value << 1 | (one.raw ? 1 : 0));
    }
    if (!source) return;
    // A redrive finds by this name where the dead letter belongs.
    ++extras().dead_letters_taken;
    if (extras().arrivals.find(source, ctx.time) != nullptr) return;
    extras().arrivals.put(source, {0, {}, std::string(label.origin->queue)}, ctx.time.plus_ms(arrival_life_ms));
}

// The page is a batch of one run of `quern backup send`, and follows the rules of transfers.cc: it is judged once, taken
// from its front as far as there is room, and evicts nothing. An empty queue has room for one message of any size. The
// rules for senders do not apply. An empty page changes nothing, and its reply shows the client that this group admits
// pages.
Reply QueueState::admit_page(ApplyContext& ctx, const std::vector<SavedMessage>& messages) {
    if (messages.empty()) return {AdmitReply{}};
    const QueueId run = messages.front().id.queue;
    const uint64_t batch = messages.front().batch;
    const auto belongs = [&](const SavedMessage& message) {
        return message.id.queue == run && message.target == id_ && message.batch == batch &&
               (!data_->attributes.fifo || !decode_label(message.content, message.label_bytes)->group.empty());
    };
    if ((run.value & stand_in_bit) == 0 || batch == 0 || !std::ranges::all_of(messages, belongs))
        return {Error(ErrorCode::invalid_argument, "this page is not a batch for this queue")};
    if (const Arrival* last = data_->extras ? data_->extras->arrivals.find(run, ctx.time) : nullptr) {
        if (last->batch == batch) return {last->reply};
        if (last->batch > batch) return {Error(ErrorCode::invalid_argument, "a later batch has overtaken this one")};
    }
    const ClusterTime remembered_until = ctx.time.plus_ms(arrival_life_ms);
    AdmitReply reply;
    if ((data_->attributes.paused & sends_paused) != 0) reply.obstacle = ErrorCode::queue_paused;
    for (const SavedMessage& message : messages) {
        const bool fits = data_->counters.live() == 0 || !full(message.content.size());
        if (reply.obstacle == ErrorCode::ok && !fits) reply.obstacle = ErrorCode::queue_full;
        if (reply.obstacle != ErrorCode::ok) break;
        // A dead letter's source is filed under its name, since the id that it had may belong to another queue here.
        const std::optional<Origin> origin = decode_label(message.content, message.label_bytes)->origin;
        const QueueId source(origin ? hash_id(origin->queue).high | stand_in_bit : 0);
        SendEntry entry{message.content, message.body_bytes, 0, message.label_bytes};
        hash_label(entry, {});
        append(ctx, entry, std::clamp<int64_t>(message.due.ms - ctx.time.ms, 0, span_ms_max), source);
        reply.through = message.id.seq;
        if (!origin) continue;
        ++extras().dead_letters_taken;
        extras().arrivals.put(source, {0, {}, std::string(origin->queue)}, remembered_until);
    }
    ctx.hash.add(run.value);
    ctx.hash.add(batch);
    extras().arrivals.put(run, {batch, reply}, remembered_until);
    return {reply};
}

Reply QueueState::restore(ApplyContext& ctx, const RestoreMessages& command) {
    std::optional<std::vector<SavedMessage>> messages = decode_page(command.page);
    const bool is_topic = data_->attributes.topic;
    const auto is_of_other_kind = [is_topic](const SavedMessage& one) { return one.recipients.empty() == is_topic; };
    if (!messages || std::ranges::any_of(*messages, is_of_other_kind))
        return {Error(ErrorCode::invalid_argument, "that is no page of a backup")};
    if (!is_topic && data_->is_lossless() && (messages->empty() || messages->front().target))
        return admit_page(ctx, *messages);
    const MessageSeq next = data_->next_seq();
    if (PLANTED(page_restored_twice)) {
        for (size_t i = 0; i < messages->size(); ++i) (*messages)[i].id.seq = next.plus(i);
    }
    std::erase_if(*messages, [next](const SavedMessage& message) { return message.id.seq < next; });
    if (messages->empty()) return {Done{}};
    if (data_->attributes.paused != (sends_paused | receives_paused))
        return {Error(ErrorCode::invalid_argument, "messages are restored only into a queue that is paused")};
    if (backlogs_with(*data_, *messages) > limits::subscriptions_max)
        return {Error(ErrorCode::invalid_argument, "no topic has so many subscriptions")};
    std::vector<Label> labels;
    for (const SavedMessage& message : *messages) {
        const Label& label = labels.emplace_back(*decode_label(message.content, message.label_bytes));
        if (message.id != MessageId{id_, next.plus(labels.size() - 1)} ||
            (data_->attributes.fifo && label.group.empty()) ||
            (label.origin && label.origin->queue.size() > limits::queue_name_bytes_max)) {
            return {Error(ErrorCode::invalid_argument, "these are not the next messages of this queue")};
        }
    }
    for (size_t i = 0; i < labels.size(); ++i) restore_one(ctx, (*messages)[i], labels[i]);
    return {Done{}};
}

}  // namespace quern::queue
