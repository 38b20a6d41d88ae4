#include "harness/model/reference_queue.h"

#include <algorithm>

namespace quern::harness {

using queue::Counters;
using queue::MessageState;

uint64_t& ReferenceQueue::count_of(MessageState state) {
    switch (state) {
        case MessageState::ready: return counters_.ready;
        case MessageState::delayed: return counters_.delayed;
        case MessageState::leased: return counters_.leased;
    }
    QUERN_UNREACHABLE();
}

void ReferenceQueue::put(MessageSeq seq, Message& m, MessageState state, int64_t due_ms) {
    Service& service = tenants_[{m.group, m.priority}];
    const bool waited = service.ready > 0;
    service.ready += uint64_t{state == MessageState::ready} - uint64_t{m.state == MessageState::ready};
    service.leased += uint64_t{state == MessageState::leased} - uint64_t{m.state == MessageState::leased};
    if (!waited) service.waits_since = ++moment_;
    if (state == MessageState::leased && m.state == MessageState::ready)
        service.served = service.waits_since = ++moment_;
    --count_of(m.state);
    if (m.state == MessageState::ready) ready_.erase(seq);
    if (m.state != MessageState::ready) due_.erase({m.due_ms, seq});
    if (m.state == MessageState::leased) leased_bytes_ -= m.size_bytes;
    m.state = state;
    m.due_ms = due_ms;
    ++count_of(state);
    if (state == MessageState::ready) ready_.insert(seq);
    if (state != MessageState::ready) due_.insert({due_ms, seq});
    if (state == MessageState::leased) leased_bytes_ += m.size_bytes;
}

void ReferenceQueue::remove(MessageSeq seq, uint64_t Counters::*gone) {
    Message& m = live_.at(seq);
    put(seq, m, MessageState::ready, 0);
    ready_.erase(seq);
    --counters_.ready;
    --tenants_[{m.group, m.priority}].ready;
    batch.erase(seq);
    leaving_ -= m.leaving != Message::Leaving::no ? 1 : 0;
    counters_.live_bytes -= m.size_bytes;
    ++(counters_.*gone);
    live_.erase(seq);
    removed_.push_back(seq);
}

bool ReferenceQueue::over_size() const {
    if (lossless && live_.size() == 1) return false;
    const QueueAttributes& a = attributes;
    return (a.queue_messages_max != 0 && counters_.live() > a.queue_messages_max) ||
           (a.queue_bytes_max != 0 && counters_.live_bytes > a.queue_bytes_max);
}

bool ReferenceQueue::fits(uint64_t size_bytes) const {
    const QueueAttributes& a = attributes;
    return (a.queue_messages_max == 0 || counters_.live() + 1 <= a.queue_messages_max) &&
           (a.queue_bytes_max == 0 || counters_.live_bytes + size_bytes <= a.queue_bytes_max);
}

MessageSeq ReferenceQueue::next_to_expire() const {
    for (const auto& [seq, m] : live_) {
        if (!is_spared(m)) return seq;
    }
    return {};
}

MessageSeq ReferenceQueue::next_to_drop() const {
    if (!lossless && !ready_.empty()) return *ready_.begin();
    for (const auto& [seq, m] : live_) {
        if (m.state != MessageState::leased && !(lossless && batch.contains(seq))) return seq;
    }
    return {};
}

bool ReferenceQueue::expire_one(int64_t now) {
    const MessageSeq seq = next_to_expire();
    if (!seq || !past_retention(live_.at(seq), now)) return false;
    remove(seq, &Counters::expired);
    return true;
}

int64_t ReferenceQueue::next_old() const {
    if (attributes.overflow == Overflow::drop_oldest && over_size() && next_to_drop()) return 0;
    const MessageSeq oldest = next_to_expire();
    return oldest ? std::max(live_.at(oldest).sent_ms, retention_from_ms) + attributes.retention_ms : INT64_MAX;
}

void ReferenceQueue::end_old(int64_t now, size_t& budget) {
    while (budget > 0 && expire_one(now)) --budget;
    if (attributes.overflow != Overflow::drop_oldest) return;
    for (; budget > 0 && over_size() && next_to_drop(); --budget) remove(next_to_drop(), &Counters::dropped);
}

void ReferenceQueue::end_due(int64_t now, size_t& budget) {
    for (; budget > 0 && !due_.empty() && due_.begin()->first <= now; --budget) {
        const MessageSeq seq = due_.begin()->second;
        put(seq, live_.at(seq), MessageState::ready, 0);
    }
}

ErrorCode ReferenceQueue::admit(uint64_t size_bytes, int64_t now, size_t& removals, size_t removals_each,
                                bool of_transfer) {
    size_t allowed = std::max(removals, removals_each);
    const auto count = [&] {
        --allowed;
        if (removals > 0) --removals;
    };
    while (allowed > 0 && !fits(size_bytes) && expire_one(now)) count();
    if (fits(size_bytes)) return ErrorCode::ok;
    if (of_transfer && lossless) return live_.empty() ? ErrorCode::ok : ErrorCode::queue_full;
    // Leased messages and those in transit cannot be dropped. Without all others there must be room for the new one.
    uint64_t kept = counters_.leased;
    uint64_t kept_bytes = leased_bytes_;
    if (lossless) {
        kept += batch.size();
        for (const MessageSeq seq : batch) kept_bytes += live_.at(seq).size_bytes;
    }
    const QueueAttributes& a = attributes;
    const bool can_drop = a.overflow == Overflow::drop_oldest && !over_size() &&
                          (a.queue_messages_max == 0 || kept + 1 <= a.queue_messages_max) &&
                          (a.queue_bytes_max == 0 || kept_bytes + size_bytes <= a.queue_bytes_max);
    if (!can_drop) return ErrorCode::queue_full;
    for (; allowed > 0 && !fits(size_bytes); count()) remove(next_to_drop(), &Counters::dropped);
    return fits(size_bytes) ? ErrorCode::ok : ErrorCode::queue_full;
}

MessageSeq ReferenceQueue::accept(Message message, int64_t delay_ms, int64_t now) {
    const MessageSeq seq = next_seq_;
    next_seq_ = next_seq_.next();
    Message& m = live_[seq] = std::move(message);
    m.sent_ms = now;
    m.state = MessageState::delayed;
    ++counters_.sent;
    counters_.live_bytes += m.size_bytes;
    ++counters_.delayed;
    delay_ms > 0 ? put(seq, m, MessageState::delayed, now + delay_ms) : put(seq, m, MessageState::ready, 0);
    return seq;
}

void ReferenceQueue::set_leaving(MessageSeq seq, Message::Leaving leaving) {
    Message& m = live_.at(seq);
    leaving_ += uint64_t{leaving != Message::Leaving::no} - uint64_t{m.leaving != Message::Leaving::no};
    m.leaving = leaving;
    leaving == Message::Leaving::no ? put(seq, m, MessageState::ready, 0)
                                    : put(seq, m, MessageState::delayed, INT64_MAX);
}

void ReferenceQueue::lease(MessageSeq seq, int64_t visibility_ms, int64_t now) {
    Message& m = live_.at(seq);
    ++m.epoch;
    ++counters_.received;
    m.received_ms = now;
    if (m.epoch == 1) m.first_received_ms = now;
    if (visibility_ms > 0) put(seq, m, MessageState::leased, now + visibility_ms);
}

void ReferenceQueue::set_due(MessageSeq seq, int64_t until_ms, int64_t now) {
    Message& m = live_.at(seq);
    if (until_ms <= now) return put(seq, m, MessageState::ready, 0);
    put(seq, m, MessageState::leased, until_ms);
}

uint64_t ReferenceQueue::purge() {
    const uint64_t purged = live_.size();
    for (const auto& [seq, m] : live_) removed_.push_back(seq);
    live_.clear();
    ready_.clear();
    due_.clear();
    tenants_.clear();
    seen.clear();
    batch.clear();
    counters_.ready = counters_.delayed = counters_.leased = counters_.live_bytes = 0;
    leased_bytes_ = leaving_ = 0;
    counters_.purged += purged;
    return purged;
}

}  // namespace quern::harness
