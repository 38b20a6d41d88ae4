// Compares the operations on messages with the reference model.
#include <algorithm>

#include <fmt/format.h>

#include "harness/model/group_judge.h"

namespace quern::harness {

namespace {

constexpr int64_t twelve_hours_ms = 12LL * 3600 * 1000;
constexpr int64_t delay_ms_max = int64_t{1} << 50;

// Returns the error that a message must get, however much room there is.
ErrorCode error_of(const queue::SendEntry& entry, const ReferenceQueue& queue, bool must_come_due) {
    const QueueAttributes& attributes = queue.attributes;
    const std::optional<queue::Label> label = queue::decode_label(entry.content, entry.label_bytes);
    const size_t size = entry.content.size() - std::min<size_t>(entry.label_bytes, entry.content.size());
    const bool spares_trace = queue.lossless && size > attributes.message_bytes_max;
    const size_t spared = spares_trace ? bytes_of_trace(as_text(entry.content.first(size))) : 0;
    if (size > attributes.message_bytes_max + spared) return ErrorCode::message_too_large;
    const bool sound = entry.body_bytes <= size && entry.delay_ms >= -1 && entry.delay_ms <= delay_ms_max && label &&
                       !label->origin && label->priority < attributes.priority_levels &&
                       (attributes.fifo ? !label->group.empty() : label->deduplication.empty());
    const int64_t delay_ms = entry.delay_ms < 0 ? attributes.delay_ms : entry.delay_ms;
    if (!sound || (must_come_due && delay_ms >= attributes.retention_ms)) return ErrorCode::invalid_argument;
    return (attributes.paused & sends_paused) != 0 ? ErrorCode::queue_paused : ErrorCode::ok;
}

}  // namespace

MessageSeq GroupJudge::store(QueueId id, ReferenceQueue& queue, const queue::SendEntry& entry, int64_t delay_ms,
                             QueueId source) {
    const queue::Label label = queue::decode_label(entry.content, entry.label_bytes).value_or(queue::Label{});
    const ContentHash hash = ContentHash::of(entry);
    ReferenceQueue::Message message{static_cast<uint32_t>(entry.content.size())};
    message.group = label.group;
    message.priority = std::min(label.priority, static_cast<uint8_t>(queue.attributes.priority_levels - 1));
    message.body_hash = hash.whole;
    message.source = source;
    const MessageSeq seq = queue.accept(message, delay_ms, time_.ms);
    sent_.insert(hash.without_trace);
    effects_.journal.add_message(id, hash, entry);
    births_[{id, seq}] = {hash, queue.attributes.fifo, index_, LogIndex(UINT64_MAX), time_};
    return seq;
}

void GroupJudge::send(const queue::Command& command, ReferenceQueue& queue, const queue::SendReply& reply) {
    const QueueId id = command.queue;
    const auto& send = std::get<queue::Send>(command.operation);
    if (reply.results.size() != send.entries.size()) {
        return found("Q13", "a send has not one result for each message");
    }
    const auto routes = queue.attributes.topic ? queue::decode_routes(send.routes, send.entries.size()) : std::nullopt;
    if (queue.attributes.topic ? !routes : !send.routes.empty())
        return found("Q36", "a topic takes messages without recipients, or a queue takes some with them");
    std::set<uint64_t> full_groups;
    for (size_t i = 0; i < send.entries.size(); ++i) {
        const queue::SendEntry& entry = send.entries[i];
        const size_t size = entry.content.size();
        ErrorCode expected = error_of(entry, queue, queue.lossless && !send.may_expire_unseen);
        const MessageSeq original = expected == ErrorCode::ok ? original_of(queue, entry) : MessageSeq{};
        if (expected == ErrorCode::ok && !original && routes) expected = (*routes)[i].refusal.error;
        if (expected == ErrorCode::ok && !original) {
            expected = full_groups.contains(entry.group)
                           ? ErrorCode::queue_full
                           : queue.admit(size, time_.ms, removals_left_, effects_.bounds.removals_per_message_min);
            if (expected != ErrorCode::ok && queue.attributes.fifo && queue.lossless) full_groups.insert(entry.group);
        }
        const queue::SendResult& result = reply.results[i];
        if (result.error != expected) {
            found("S1", fmt::format("a message of {} bytes to queue {} got {}, expected {}", size, id.value,
                                    error_name(result.error), error_name(expected)));
        }
        const int64_t delay = entry.delay_ms < 0 ? queue.attributes.delay_ms : entry.delay_ms;
        const bool stores = result.error == ErrorCode::ok && !original;
        const MessageSeq seq = stores ? store(id, queue, entry, delay, {}) : original;
        if (stores) remember_id(queue, entry, seq);
        if (routes) publish(command, queue, entry, (*routes)[i], result, stores);
        if (result.error == ErrorCode::ok && seq != result.seq) {
            found(queue.attributes.fifo ? "Q9" : "Q11", fmt::format("a message of queue {} got number {}, expected {}",
                                                                    id.value, result.seq.value, seq.value));
        }
    }
    note_removed(id, queue);
}

void GroupJudge::receive(QueueId id, ReferenceQueue& queue, const queue::Receive& receive,
                         const queue::ReceiveReply& reply) {
    const int64_t visibility = receive.visibility_ms < 0 ? queue.attributes.visibility_ms : receive.visibility_ms;
    if ((queue.attributes.paused & receives_paused) != 0) {
        if (!reply.deliveries.empty() || !reply.passed.empty()) found("Q29", "a paused queue has served a receive");
    } else if (repeats_attempt(id, queue, receive, reply, visibility)) {
        return;
    }
    if (reply.deliveries.empty() && reply.passed.empty()) ++effects_.journal.tallies["receives.logged_empty"];
    // Even its first message came with this entry.
    if (!reply.deliveries.empty() && reply.deliveries.front().content.index == index_) {
        ++effects_.journal.tallies[queue.attributes.fifo ? "hand_offs.fifo" : "hand_offs.standard"];
    }
    for (const MessageSeq seq : reply.passed) pass_over(queue, seq);
    if (reply.cut_short && reply.passed.size() != effects_.bounds.passed_per_receive_max) {
        found("L5", "a receive has given up too soon");
    }
    if (reply.deliveries.empty() && !reply.cut_short && has_receivable(queue)) {
        found("L5", fmt::format("a receive on queue {} found nothing while {} messages were ready", id.value,
                                queue.ready().size()));
    }
    if (visibility > twelve_hours_ms && !reply.deliveries.empty()) found("Q15", "a lease of more than twelve hours");
    if (reply.deliveries.size() > receive.messages_max) found("Q4", "more messages than asked for");
    uint64_t bytes = 0;
    for (const queue::Delivery& d : reply.deliveries) bytes += d.content.size_bytes;
    if (reply.deliveries.size() > 1 && bytes > receive.bytes_max) found("Q4", "more bytes than a receive may bring");
    std::set<MessageSeq> given;
    for (const queue::Delivery& d : reply.deliveries) {
        check_turn(queue, d.seq, given);
        deliver(id, queue, d, visibility);
        if (queue.find(d.seq) != nullptr) given.insert(d.seq);
    }
    if (queue.attributes.fifo && receive.attempt && !given.empty()) queue.attempts[receive.attempt].clear();
    for (const queue::Delivery& d : reply.deliveries) {
        if (!given.contains(d.seq)) continue;
        if (visibility == 0) queue.set_due(d.seq, time_.ms, time_.ms);
        if (queue.attributes.fifo && receive.attempt)
            queue.attempts[receive.attempt].emplace_back(d.seq, *queue.find(d.seq));
    }
    const auto leased = queue.counters().leased;
    if (visibility > 0 && !reply.deliveries.empty() && leased > queue.attributes.leased_messages_max) {
        found("S2", fmt::format("{} messages are leased, {} may be", leased, queue.attributes.leased_messages_max));
    }
}

// A lease of no time lasts until the end of its receive.
void GroupJudge::deliver(QueueId id, ReferenceQueue& queue, const queue::Delivery& d, int64_t visibility) {
    const std::string name = fmt::format("message {} of queue {}", d.seq.value, id.value);
    const ReferenceQueue::Message* m = queue.find(d.seq);
    if (m == nullptr) {
        const bool was = births_.contains({id, d.seq});
        return found(was ? "Q3" : "Q2",
                     name + (was ? " was handed out after it was gone" : " was handed out and never sent"));
    }
    if (queue.past_retention(*m, time_.ms)) found("Q15", name + " was handed out past retention");
    if (m->state != queue::MessageState::ready) {
        found(m->state == queue::MessageState::leased ? "Q4" : "Q15",
              fmt::format("{} was handed out at {} though due at {}", name, time_.ms, m->due_ms));
    }
    const uint32_t receives_max = queue.attributes.receives_max;
    if (receives_max != 0 && m->epoch >= receives_max)
        found("Q16", name + " was handed out though it is a dead letter");
    queue.lease(d.seq, std::max<int64_t>(visibility, 1), time_.ms);
    if (d.epoch.value != m->epoch || d.receive_count != m->epoch) {
        found("Q6", fmt::format("{} says epoch {} and count {}, expected {}", name, d.epoch.value, d.receive_count,
                                m->epoch));
    }
    const bool times = d.sent.ms == m->sent_ms && d.first_received.ms == m->first_received_ms &&
                       d.leased_until.ms == time_.ms + visibility;
    if (!times) found("Q15", name + " was handed out with wrong times");
    if (d.content.size_bytes != m->size_bytes) found("Q12", name + " has another size");
    leases_[{id, d.seq, d.epoch}] = {index_, time_, {d.leased_until}};
}

void GroupJudge::remove(QueueId id, ReferenceQueue& queue, const queue::Delete& deletion,
                        const queue::DeleteReply& reply) {
    for (size_t i = 0; i < deletion.receipts.size(); ++i) {
        const queue::Receipt& r = deletion.receipts[i];
        const bool mine = r.queue == id && births_.contains({id, r.seq}) && r.epoch.value != 0;
        const ReferenceQueue::Message* m = mine ? queue.find(r.seq) : nullptr;
        const bool late = m != nullptr && queue.lossless && !queue.attributes.fifo && r.epoch.value < m->epoch;
        const bool counts = (m != nullptr && m->epoch == r.epoch.value) || (late && deletion.accepts_late);
        const bool leaves = m != nullptr && m->leaving != ReferenceQueue::Message::Leaving::no;
        const bool stale = queue.attributes.fifo ? m != nullptr && (!counts || leaves || m->due_ms <= time_.ms)
                                                 : queue.lossless && counts && queue.batch.contains(r.seq);
        const ErrorCode expected = !mine   ? ErrorCode::receipt_invalid
                                   : stale ? ErrorCode::receipt_stale
                                           : ErrorCode::ok;
        const ErrorCode result = i < reply.results.size() ? reply.results[i] : ErrorCode::protocol_error;
        if (result != expected) {
            found("Q5", fmt::format("a delete got {}, expected {}", error_name(result), error_name(expected)));
        }
        if (m == nullptr || stale) continue;
        const bool expired = queue.has_expired(*m, time_.ms);
        if (late && !expired) ++effects_.journal.tallies[counts ? "late_deletes.accepted" : "late_deletes.ignored"];
        if (late && !expired && !counts) queue.ignore_late_delete();
        if (!counts) continue;
        if (queue.lossless || (!leaves && !expired))
            queue.remove(r.seq, expired ? &queue::Counters::expired : &queue::Counters::deleted);
    }
}

void GroupJudge::change(QueueId id, ReferenceQueue& queue, const queue::ChangeVisibility& change,
                        const queue::ChangeVisibilityReply& reply) {
    for (size_t i = 0; i < change.changes.size(); ++i) {
        const queue::VisibilityChange& c = change.changes[i];
        const ReferenceQueue::Message* m = queue.find(c.receipt.seq);
        const int64_t until = time_.ms + std::clamp<int64_t>(c.visibility_ms, 0, twelve_hours_ms);
        const bool keeps_lease = c.visibility_ms == queue::lease_as_it_is && !c.error.empty();
        const bool may_renew = change.renews_expired && queue.lossless && !queue.attributes.fifo && !keeps_lease;
        const bool has_ended = m != nullptr && m->due_ms <= time_.ms;
        ErrorCode expected = ErrorCode::ok;
        if (c.receipt.queue != id || !births_.contains({id, c.receipt.seq}) || c.receipt.epoch.value == 0) {
            expected = ErrorCode::receipt_invalid;
        } else if ((c.visibility_ms < 0 && !keeps_lease) || c.visibility_ms > twelve_hours_ms) {
            expected = ErrorCode::invalid_argument;
        } else if (m == nullptr || m->epoch != c.receipt.epoch.value || m->state == queue::MessageState::delayed ||
                   (has_ended && !may_renew) || queue.has_expired(*m, time_.ms)) {
            expected = ErrorCode::receipt_stale;
        } else if (!keeps_lease && until > m->received_ms + twelve_hours_ms) {
            expected = ErrorCode::invalid_argument;
        } else if (m->state == queue::MessageState::ready && until > time_.ms &&
                   queue.counters().leased >= queue.attributes.leased_messages_max) {
            expected = ErrorCode::over_limit;
        }
        const ErrorCode result = i < reply.results.size() ? reply.results[i] : ErrorCode::protocol_error;
        if (result != expected) {
            found("Q5",
                  fmt::format("a change of visibility got {}, expected {}", error_name(result), error_name(expected)));
        }
        if (expected != ErrorCode::ok) continue;
        if (!c.error.empty()) queue.set_error_hash(c.receipt.seq, queue::hash_error(c.error));
        if (keeps_lease) continue;
        if (has_ended && until > time_.ms) ++effects_.journal.tallies["leases.renewed"];
        queue.set_due(c.receipt.seq, until, time_.ms);
        queue.lease_changed(c.receipt.seq);
        leases_[{id, c.receipt.seq, c.receipt.epoch}].until.push_back(ClusterTime{until});
    }
}

}  // namespace quern::harness
