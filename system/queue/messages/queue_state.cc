#include "system/queue/messages/queue_state.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

Result<void> check_attributes(const Attributes& a) {
    auto span = [](int64_t ms, int64_t low) { return ms >= low && ms <= span_ms_max; };
    if (a.visibility_ms < 0 || a.visibility_ms > visibility_ms_max) {
        return fail(
            Error(ErrorCode::invalid_attribute, "visibility timeout out of range", visibility_ms_max, a.visibility_ms));
    }
    if (!span(a.delay_ms, 0)) {
        return fail(Error(ErrorCode::invalid_attribute, "delay out of range", span_ms_max, a.delay_ms));
    }
    if (!span(a.retention_ms, 1)) {
        return fail(Error(ErrorCode::invalid_attribute, "retention out of range", span_ms_max, a.retention_ms));
    }
    if (a.overflow != Overflow::reject && a.overflow != Overflow::drop_oldest) {
        return fail(ErrorCode::invalid_attribute, "unknown overflow policy");
    }
    if (a.topic && (a.retention_ms != span_ms_max || a.delay_ms != 0 || a.overflow != Overflow::reject)) {
        return fail(ErrorCode::invalid_attribute, "a topic neither delays its messages nor lets them expire");
    }
    if (a.priority_levels < 1 || a.priority_levels > (a.fifo ? 1 : limits::priority_levels_max)) {
        return fail(ErrorCode::invalid_attribute, "priority levels out of range");
    }
    return {};
}

bool QueueData::over_size() const {
    const Attributes& a = attributes;
    if (is_lossless() && counters.live() == 1) return false;
    return (a.queue_messages_max != 0 && counters.live() > a.queue_messages_max) ||
           (a.queue_bytes_max != 0 && counters.live_bytes > a.queue_bytes_max);
}

MessageSeq QueueData::first_current(ClusterTime now) const {
    const MessageSeq first = table.next(MessageSeq{0});
    if (first == no_message || !past_retention(*table.find(first), now)) return first;
    return table.first_sent_after(now.ms - attributes.retention_ms);
}

MessageSeq QueueData::next_unexpired(MessageSeq from, ClusterTime now) const {
    const MessageSeq first = table.next(from);
    if (first == no_message || !has_expired(*table.find(first), now)) return first;
    const MessageSeq current = table.first_sent_after(now.ms - attributes.retention_ms);
    if (!is_lossless() || !extras) return current;
    // Very many may wait for the sweep. No ready one is spared, so most pages are passed by their masks.
    uint64_t number = 0;
    for (const MessagePage* page = table.next_page(first.value / page_messages, number);
         page != nullptr && number <= current.value / page_messages; page = table.next_page(number + 1, number)) {
        for (uint64_t left = page->live & ~page->marks[0]; left != 0; left &= left - 1) {
            const auto bit = static_cast<unsigned>(std::countr_zero(left));
            const MessageSeq seq{number * page_messages + bit};
            if (seq > first && !has_expired(page->record(bit), now)) return std::min(seq, current);
        }
    }
    return current;
}

bool QueueData::is_in_batch(MessageSeq seq) const {
    return extras && extras->batch && std::ranges::binary_search(extras->batch->messages, seq);
}

QueueExtras& QueueData::edit_extras() {
    if (!extras) extras = Shared<QueueExtras>(new QueueExtras(attributes.fifo));
    return extras.edit();
}

MessageSeq QueueData::next_to_receive(ClusterTime now) const {
    if (counters.ready == 0) return no_message;
    if ((attributes.paused & receives_paused) != 0 && !PLANTED(pause_hands_out)) return no_message;
    if (has_lanes()) return extras->lanes.next(table);
    const MessageSeq first = first_current(now);
    return first == no_message ? no_message : table.next_ready(first);
}

Delivery QueueData::delivery_of(MessageSeq seq, const MessageRecord& r) const {
    Delivery d;
    d.seq = seq;
    d.epoch = LeaseEpoch{r.epoch};
    d.content = {LogIndex{r.index}, r.offset_bytes, r.size_bytes};
    d.body_bytes = r.body_bytes;
    d.receive_count = r.epoch;
    d.sent = ClusterTime{r.sent_ms};
    d.first_received = ClusterTime{r.first_received_ms};
    d.leased_until = ClusterTime{is_leaving(r) ? 0 : r.due_ms};
    const Mark mark = mark_of(seq);
    d.label_bytes = mark.label_bytes;
    d.lane = mark.lane;
    return d;
}

QueueState::QueueState(QueueId id, CatalogueVersion version, const EnsureQueue& record, const GroupBounds& bounds)
    : id_(id), data_(new QueueData), due_(bounds.due_run_max) {
    data_.edit().owner = record.owner;
    set_attributes(version, record.attributes);
}

QueueState::QueueState(QueueId id, Shared<QueueData> data, const GroupBounds& bounds)
    : id_(id), data_(std::move(data)), due_(bounds.due_run_max) {
    if (!PLANTED(leases_stand_after_restore)) due_.rebuild(data_->table);
}

void QueueState::set_attributes(CatalogueVersion version, const Attributes& attributes) {
    QueueData& d = data_.edit();
    d.version = version;
    const bool resumes = (d.attributes.paused & ~attributes.paused & receives_paused) != 0;
    // A longer retention brings back expired messages that the sweep has not reached.
    const bool keeps_longer = attributes.retention_ms > d.attributes.retention_ms;
    if ((resumes && !PLANTED(resume_wakes_nobody)) || attributes.fifo || keeps_longer) became_ready_ = true;
    d.attributes = attributes;
}

void QueueState::follow_in_extras(MessageSeq seq, Stage before, Stage after) {
    QueueData& d = data_.edit();
    d.extras.edit().follow(d.table, seq, before, after);
    // The end of a lease may open its group, or make room for other leases.
    if (d.attributes.fifo && after == Stage::absent && !PLANTED(delete_wakes_nobody)) became_ready_ = true;
}

void QueueState::take_out(ApplyContext& ctx, MessageSeq seq, uint64_t& gone) {
    QueueData& d = data_.edit();
    const MessageRecord& r = *d.table.find(seq);
    if (r.due_ms != 0) due_.remove(r.due_ms, seq);
    const MessageState state = d.table.state(seq);
    const Stage before = d.extras ? stage_of(state, r) : Stage::absent;
    switch (state) {
        case MessageState::ready: --d.counters.ready; break;
        case MessageState::delayed: --d.counters.delayed; break;
        case MessageState::leased:
            --d.counters.leased;
            d.leased_bytes -= r.size_bytes;
            break;
    }
    d.counters.live_bytes -= r.size_bytes;
    ++gone;
    if (&gone == &d.counters.expired && r.epoch == 0) ++expired_unreceived_;
    if (!PLANTED(body_never_freed)) ctx.dead.push_back({LogIndex{r.index}, r.offset_bytes, r.size_bytes});
    ctx.hash.add(seq.value);
    d.table.erase(seq);
    staged(seq, before, Stage::absent);
}

void QueueState::make_ready(MessageSeq seq, MessageState before) {
    QueueData& d = data_.edit();
    MessageRecord& r = d.table.edit(seq, MessageState::ready);
    const Stage stage = d.extras ? stage_of(before, r) : Stage::absent;
    due_.remove(std::exchange(r.due_ms, 0), seq);
    if (before == MessageState::leased) {
        --d.counters.leased;
        d.leased_bytes -= r.size_bytes;
    } else if (!PLANTED(counter_drift)) {
        --d.counters.delayed;
    }
    ++d.counters.ready;
    became_ready_ = true;
    staged(seq, stage, Stage::ready);
}

Reply QueueState::purge(ApplyContext& ctx) {
    QueueData& d = data_.edit();
    const uint64_t purged = d.counters.live();
    d.counters.purged += purged;
    retire(ctx);
    return {PurgeReply{purged}};
}

void QueueState::retire(ApplyContext& ctx) {
    QueueData& d = data_.edit();
    d.counters.ready = d.counters.delayed = d.counters.leased = d.counters.live_bytes = 0;
    d.leased_bytes = 0;
    if (PLANTED(purge_reuses_numbers)) d.counters = {};
    if (d.extras) d.extras.edit().clear(d.attributes.fifo);
    ctx.retired.retire({id_, d.owner, std::exchange(d.table, MessageTable{})});
    due_.clear();
    ctx.hash.add(d.next_seq().value);
}

// A FIFO queue at its limit of leases gives no error, but lets receives wait.
bool QueueState::has_ready(ClusterTime now) const {
    return data_->next_to_receive(now) != no_message && !(data_->attributes.fifo && data_->at_lease_limit());
}

size_t QueueState::memory_bytes() const {
    constexpr size_t weight_bytes = 96;  // an estimate
    const size_t extra = data_->extras ? sizeof(QueueExtras) + data_->extras->weight() * weight_bytes : 0;
    return sizeof(QueueState) + sizeof(QueueData) + data_->table.memory_bytes() + due_.memory_bytes() + extra;
}

}  // namespace quern::queue
