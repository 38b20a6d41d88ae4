// Sending: validation, room, the record.
#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/messages/trace_header.h"

namespace quern::queue {

std::optional<Error> QueueState::check_batch(const Send& command) const {
    if (command.entries.empty()) return Error(ErrorCode::batch_empty);
    if (command.entries.size() > limits::batch_entries_max) {
        return Error(ErrorCode::batch_too_large, "too many entries", limits::batch_entries_max,
                     static_cast<int64_t>(command.entries.size()));
    }
    uint64_t bytes = 0;
    for (const SendEntry& entry : command.entries) bytes += entry.content.size();
    if (bytes > limits::batch_bytes_max) {
        return Error(ErrorCode::batch_too_large, "too many bytes", limits::batch_bytes_max,
                     static_cast<int64_t>(bytes));
    }
    if (!data_->attributes.fifo) return std::nullopt;
    for (const SendEntry& entry : command.entries) {
        if (entry.group == 0) {
            return Error(ErrorCode::invalid_argument, "each message to a FIFO queue needs a message group (--group)");
        }
        if (!entry.deduplication) {
            return Error(ErrorCode::invalid_argument,
                         "each message to this FIFO queue needs a deduplication id (--deduplication-id), since "
                         "content_deduplication is off");
        }
    }
    return std::nullopt;
}

Reply QueueState::send(ApplyContext& ctx, const Send& command) {
    if (std::optional<Error> wrong = check_batch(command)) return {std::move(*wrong)};
    const bool is_topic = data_->attributes.topic;
    const auto routes = is_topic ? decode_routes(command.routes, command.entries.size()) : std::nullopt;
    if (is_topic ? !routes : !command.routes.empty())
        return {Error(ErrorCode::invalid_argument, "messages to a topic need recipients, and others have none")};
    SendReply reply;
    reply.results.reserve(command.entries.size());
    if (data_->extras) data_->extras->prefetch(command);
    FullGroups full_groups;
    for (const SendEntry& entry : command.entries) {
        const Route* route = routes ? &(*routes)[reply.results.size()] : nullptr;
        reply.results.push_back(send_one(ctx, command, entry, route, full_groups));
        if (PLANTED(batch_judged_by_first) && reply.results.front().seq) reply.results.back().error = ErrorCode::ok;
    }
    return {std::move(reply)};
}

std::optional<SendReply> QueueState::refusal(const Send& command, ClusterTime now) const {
    const QueueData& d = *data_;
    const MessageSeq oldest = next_to_expire();
    // In a FIFO queue, a lease that has ended unswept may be all that keeps a message from expiring.
    const bool lease_is_over = d.attributes.fifo && d.is_lossless() && due_deadline() <= now;
    const bool may_free = d.attributes.overflow != Overflow::reject || lease_is_over ||
                          (oldest != no_message && d.past_retention(*d.table.find(oldest), now));
    SendReply reply;
    for (const SendEntry& entry : command.entries) {
        if (std::optional<SendResult> wrong = check(command, entry)) {
            reply.results.push_back(*wrong);
        } else if (!may_free && full(entry.content.size()) && !original_of(entry, now)) {
            reply.results.push_back(refused_as_full(entry.content.size()));
        } else {
            return std::nullopt;
        }
    }
    if (reply.results.empty() || (d.attributes.fifo && check_batch(command))) return std::nullopt;
    return reply;
}

// Returns the result of a message that no room would help; nothing if the message is allowed.
std::optional<SendResult> QueueState::check(const Send& command, const SendEntry& entry) const {
    const Attributes& a = data_->attributes;
    const uint64_t size = entry.content.size() - std::min<uint64_t>(entry.label_bytes, entry.content.size());
    const uint64_t size_max = a.message_bytes_max;
    const bool spares_trace = size > size_max && size <= limits::message_bytes_max && data_->is_lossless();
    const uint64_t counted = spares_trace ? size - trace_header_bytes(entry) : size;
    SendResult result;
    if (counted > size_max) {
        result.error = ErrorCode::message_too_large;
        result.limit = static_cast<int64_t>(size_max);
        result.actual = static_cast<int64_t>(counted);
        return result;
    }
    if (entry.body_bytes > size || entry.delay_ms < -1 || (a.topic && entry.delay_ms > 0) ||
        (entry.delay_ms > span_ms_max && !PLANTED(delay_without_end))) {
        result.error = ErrorCode::invalid_argument;
        return result;
    }
    if (entry.label_bytes != 0) {
        const std::optional<Label> label = decode_label(entry.content, entry.label_bytes);
        if (!label || label->origin || (!a.fifo && !label->deduplication.empty())) {
            return SendResult{ErrorCode::invalid_argument, {}};
        }
        if (label->priority >= a.priority_levels) {
            return SendResult{ErrorCode::invalid_argument, {}, a.priority_levels - 1, label->priority};
        }
    }
    const bool must_become_due = !command.may_expire_unseen && !PLANTED(delay_beyond_retention_accepted);
    if (data_->is_lossless() && must_become_due && delay_of(entry, a) >= a.retention_ms) {
        return SendResult{ErrorCode::invalid_argument, {}, a.retention_ms, delay_of(entry, a)};
    }
    if ((a.paused & sends_paused) != 0) return SendResult{ErrorCode::queue_paused, {}};
    return std::nullopt;
}

MessageSeq QueueState::original_of(const SendEntry& entry, ClusterTime now) const {
    const QueueData& d = *data_;
    if (!d.attributes.fifo || !d.extras) return {};
    const MessageSeq first = d.extras->seen.first_send_of(entry, d.attributes, now);
    return PLANTED(delete_forgets_id) && d.table.find(first) == nullptr ? MessageSeq{} : first;
}

// A message that did not fit will be sent again, so no later one of its FIFO group may get in before it.
SendResult QueueState::send_one(ApplyContext& ctx, const Send& command, const SendEntry& entry, const Route* route,
                                FullGroups& full_groups) {
    if (std::optional<SendResult> wrong = check(command, entry)) return *wrong;
    if (const MessageSeq original = original_of(entry, ctx.time)) return {ErrorCode::ok, original};
    if (route != nullptr && route->refusal.error != ErrorCode::ok) return route->refusal;
    if (const auto earlier = full_groups.find(entry.group); earlier != full_groups.end()) return earlier->second;
    if (!make_room(ctx, entry.content.size(), true)) {
        const SendResult refused = refused_as_full(entry.content.size());
        if (data_->attributes.fifo && data_->is_lossless()) full_groups[entry.group] = refused;
        return refused;
    }
    const MessageSeq seq = append(ctx, entry, delay_of(entry, data_->attributes), {});
    if (data_->attributes.fifo) extras().seen.remember(entry, seq, ctx.time);
    if (route != nullptr) fan_out(ctx, seq, route->recipients);
    return {ErrorCode::ok, seq};
}

// Adds a message whose label is sound, and for which there is room.
MessageSeq QueueState::append(ApplyContext& ctx, const SendEntry& entry, int64_t delay_ms, QueueId source) {
    const uint64_t size = entry.content.size();
    QueueData& d = data_.edit();
    const bool delayed = delay_ms > 0;
    const MessageSeq seq = d.next_seq();
    if (entry.label_bytes != 0 || source || d.attributes.fifo || d.has_lanes()) {
        const uint8_t asked = priority_in(entry.content, entry.label_bytes);
        const uint8_t priority = std::min(asked, static_cast<uint8_t>(d.attributes.priority_levels - 1));
        const std::optional<Label> label = source ? decode_label(entry.content, entry.label_bytes) : std::nullopt;
        const uint32_t error = label && label->origin ? hash_error(label->origin->error) : 0;
        d.edit_extras().lanes.mark(seq, {lane_of(entry.group, priority), source, entry.label_bytes, error}, d.counters);
        ctx.hash.add(lane_of(entry.group, priority));
    }
    MessageRecord& r = d.table.append(seq, delayed ? MessageState::delayed : MessageState::ready);
    r.index = ctx.index.value;
    r.sent_ms = ctx.time.ms;
    if (size != 0) {
        const ptrdiff_t offset = entry.content.data() - ctx.payload;
        QUERN_ASSERT(offset >= 0 && offset <= UINT32_MAX);
        r.offset_bytes = static_cast<uint32_t>(offset);
    }
    r.size_bytes = static_cast<uint32_t>(size);
    r.body_bytes = entry.body_bytes;
    ++d.counters.sent;
    d.counters.live_bytes += size;
    if (delayed) {
        r.due_ms = ctx.time.ms + delay_ms;
        due_.add(r.due_ms, seq);
        ++d.counters.delayed;
    } else {
        ++d.counters.ready;
        became_ready_ = true;
    }
    ctx.hash.add(seq.value);
    ctx.hash.add(uint64_t{r.offset_bytes} << 32 | r.size_bytes);
    staged(seq, Stage::absent, delayed ? Stage::delayed : Stage::ready);
    return seq;
}

bool QueueState::too_many(uint64_t live) const {
    const uint64_t messages_max = data_->attributes.queue_messages_max;
    return messages_max != 0 && live + (PLANTED(one_message_too_many) ? 0 : 1) > messages_max;
}

bool QueueState::too_much(uint64_t live_bytes, uint64_t bytes) const {
    const uint64_t bytes_max = data_->attributes.queue_bytes_max;
    return bytes_max != 0 && live_bytes + bytes > bytes_max;
}

// True if there is no room for one more message of `bytes`.
bool QueueState::full(uint64_t bytes) const {
    return too_many(data_->counters.live()) || too_much(data_->counters.live_bytes, bytes);
}

// The value reported as actual is what the queue would have come to hold.
SendResult QueueState::refused_as_full(uint64_t bytes) const {
    const Counters& c = data_->counters;
    const Attributes& a = data_->attributes;
    const bool count = too_many(c.live());
    SendResult result;
    result.error = ErrorCode::queue_full;
    result.limit = static_cast<int64_t>(count ? a.queue_messages_max : a.queue_bytes_max);
    result.actual = static_cast<int64_t>(count ? c.live() + 1 : c.live_bytes + bytes);
    return result;
}

// True if the messages that next_to_drop() leaves alone have room for one more beside them.
bool QueueState::can_drop_for(uint64_t bytes) const {
    const QueueData& d = *data_;
    if (d.attributes.overflow != Overflow::drop_oldest || d.over_size()) return false;
    uint64_t kept = d.counters.leased;
    uint64_t kept_bytes = PLANTED(leases_make_room) ? 0 : d.leased_bytes;
    if (d.is_lossless() && d.extras && d.extras->batch) {
        kept += d.extras->batch->messages.size();
        for (const MessageSeq seq : d.extras->batch->messages) kept_bytes += d.table.find(seq)->size_bytes;
    }
    return !too_many(kept) && !too_much(kept_bytes, bytes);
}

// Makes room for one more message of `bytes`. Returns false if there is none; even then, it may have removed
// messages. Messages past retention do not stand in the way. One large message may need the room of a million
// small ones, so what goes for it has a bound (removals_per_entry_max); what is too much because an attribute
// was lowered is the sweep's, and until it is done nothing is accepted.
bool QueueState::make_room(ApplyContext& ctx, uint64_t bytes, bool may_drop) {
    if (!full(bytes)) return true;
    size_t allowed = std::max(ctx.removals_left, ctx.bounds.removals_per_message_min);
    if (PLANTED(room_without_bound)) allowed = SIZE_MAX;
    auto may_remove = [&] {
        if (allowed == 0) return false;
        --allowed;
        if (ctx.removals_left > 0) --ctx.removals_left;
        return true;
    };
    while (full(bytes)) {
        const MessageSeq oldest = next_to_expire();
        if (oldest == no_message || !data_->past_retention(*data_->table.find(oldest), ctx.time)) break;
        if (!may_remove()) break;
        take_out(ctx, oldest, data_.edit().counters.expired);
    }
    if (!full(bytes)) return true;
    const bool drops = may_drop && can_drop_for(bytes);
    while (drops && full(bytes) && may_remove()) drop_oldest(ctx);
    return !full(bytes);
}

}  // namespace quern::queue
