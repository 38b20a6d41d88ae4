// Sending: validation, room, the record.
#include <algorithm>

#include "system/base/planted_bug.h"
#include "system/queue/queue_state.h"

namespace quern::queue {

Reply QueueState::send(ApplyContext& ctx, const Send& command) {
    if (command.entries.empty()) return {Error(ErrorCode::batch_empty)};
    if (command.entries.size() > limits::batch_entries_max) {
        return {Error(ErrorCode::batch_too_large, "too many entries", limits::batch_entries_max,
                      static_cast<int64_t>(command.entries.size()))};
    }
    uint64_t bytes = 0;
    for (const SendEntry& entry : command.entries) bytes += entry.content.size();
    if (bytes > limits::batch_bytes_max) {
        return {
            Error(ErrorCode::batch_too_large, "too many bytes", limits::batch_bytes_max, static_cast<int64_t>(bytes))};
    }
    SendReply reply;
    reply.results.reserve(command.entries.size());
    for (const SendEntry& entry : command.entries) {
        reply.results.push_back(send_one(ctx, entry));
        if (PLANTED(batch_judged_by_first) && reply.results.front().seq) reply.results.back().error = ErrorCode::ok;
    }
    return {std::move(reply)};
}

std::optional<SendReply> QueueState::refusal(const Send& command, ClusterTime now) const {
    const QueueData& d = *data_;
    const MessageSeq oldest = d.table.next(MessageSeq{0});
    const bool may_free = d.attributes.overflow != Overflow::reject ||
                          (oldest != no_message && d.past_retention(*d.table.find(oldest), now));
    SendReply reply;
    for (const SendEntry& entry : command.entries) {
        if (std::optional<SendResult> wrong = check(entry)) {
            reply.results.push_back(*wrong);
        } else if (!may_free && full(entry.content.size())) {
            reply.results.push_back(refused_as_full(entry.content.size()));
        } else {
            return std::nullopt;
        }
    }
    if (reply.results.empty()) return std::nullopt;
    return reply;
}

// Returns the result of a message that no room would help; nothing if the message is allowed.
std::optional<SendResult> QueueState::check(const SendEntry& entry) const {
    const uint64_t size = entry.content.size();
    const uint64_t size_max = data_->attributes.message_bytes_max;
    SendResult result;
    if (size > size_max) {
        result.error = ErrorCode::message_too_large;
        result.limit = static_cast<int64_t>(size_max);
        result.actual = static_cast<int64_t>(size);
        return result;
    }
    if (entry.body_bytes > size || entry.delay_ms < -1 ||
        (entry.delay_ms > span_ms_max && !PLANTED(delay_without_end))) {
        result.error = ErrorCode::invalid_argument;
        return result;
    }
    return std::nullopt;
}

SendResult QueueState::send_one(ApplyContext& ctx, const SendEntry& entry) {
    const uint64_t size = entry.content.size();
    if (std::optional<SendResult> wrong = check(entry)) return *wrong;
    if (!make_room(ctx, size)) return refused_as_full(size);

    SendResult result;
    QueueData& d = data_.edit();
    const int64_t delay_ms = entry.delay_ms < 0 ? d.attributes.delay_ms : entry.delay_ms;
    const bool delayed = delay_ms > 0;
    result.seq = d.next_seq;
    d.next_seq = d.next_seq.next();
    MessageRecord& r = d.table.append(result.seq, delayed ? MessageState::delayed : MessageState::ready);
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
        due_.add(r.due_ms, result.seq);
        ++d.counters.delayed;
    } else {
        ++d.counters.ready;
        became_ready_ = true;
    }
    ctx.hash.add(result.seq.value);
    ctx.hash.add(uint64_t{r.offset_bytes} << 32 | r.size_bytes);
    return result;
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

// Makes room for one more message of `bytes`. Returns false if there is none; even then, it may have removed
// messages. Messages past retention do not stand in the way. One large message may need the room of a million
// small ones, so what goes for it has a bound (removals_per_entry_max); what is too much because an attribute
// was lowered is the sweep's, and until it is done nothing is accepted.
bool QueueState::make_room(ApplyContext& ctx, uint64_t bytes) {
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
        const MessageSeq oldest = data_->table.next(MessageSeq{0});
        if (oldest == no_message || !data_->past_retention(*data_->table.find(oldest), ctx.time)) break;
        if (!may_remove()) break;
        take_out(ctx, oldest, data_.edit().counters.expired);
    }
    if (!full(bytes)) return true;
    const bool can_drop = data_->attributes.overflow == Overflow::drop_oldest && !data_->over_size() &&
                          !too_many(data_->counters.leased) &&
                          !too_much(PLANTED(leases_make_room) ? 0 : data_->leased_bytes, bytes);
    while (can_drop && full(bytes) && may_remove()) drop_oldest(ctx);
    return !full(bytes);
}

void QueueState::drop_oldest(ApplyContext& ctx) {
    QueueData& d = data_.edit();
    MessageSeq victim =
        PLANTED(leased_message_dropped) ? d.table.next(MessageSeq{0}) : d.table.next_ready(MessageSeq{0});
    if (victim == no_message) victim = d.table.next_delayed(MessageSeq{0});
    QUERN_ASSERT(victim != no_message);
    take_out(ctx, victim, d.counters.dropped);
}

}  // namespace quern::queue
