// Judges which message a receive may hand out (Q7, Q8, Q28), receive attempts, and deduplication (Q9). It goes by the
// texts of labels, and by scans.
#include <algorithm>

#include <fmt/format.h>

#include "harness/model/group_judge.h"

namespace quern::harness {

namespace {

using Message = ReferenceQueue::Message;

constexpr int64_t five_minutes_ms = 300'000;

std::string id_of(const queue::SendEntry& entry, const queue::Label& label) {
    return label.deduplication.empty() ? queue::id_of_body(entry.content.first(entry.body_bytes))
                                       : std::string(label.deduplication);
}

// Returns the first message of a group that stands before `seq` and is not in `except`; null if there is none.
const Message* ahead_of(const ReferenceQueue& queue, MessageSeq seq, const std::set<MessageSeq>& except) {
    const std::string& group = queue.find(seq)->group;
    for (auto at = queue.live().begin(); at->first < seq; ++at) {
        const Message& other = at->second;
        if (other.group == group && other.leaving != Message::Leaving::dead && !except.contains(at->first))
            return &other;
    }
    return nullptr;
}

}  // namespace

MessageSeq GroupJudge::original_of(const ReferenceQueue& queue, const queue::SendEntry& entry) const {
    if (!queue.attributes.fifo) return {};
    const queue::Label label = *queue::decode_label(entry.content, entry.label_bytes);
    if (label.deduplication.empty() && queue.attributes.content_deduplication == 0) {
        found("Q9", "a message without a deduplication id was taken");
    }
    MessageSeq original;
    const auto uses = queue.seen.find(id_of(entry, label));
    if (uses == queue.seen.end()) return original;
    for (const ReferenceQueue::SeenId& use : uses->second) {
        const bool counts = queue.attributes.group_deduplication != 0 ? use.group == label.group : use.first;
        if (counts && time_.ms < use.until_ms) original = use.seq;
    }
    return original;
}

void GroupJudge::remember_id(ReferenceQueue& queue, const queue::SendEntry& entry, MessageSeq seq) const {
    const std::optional<queue::Label> label = queue::decode_label(entry.content, entry.label_bytes);
    if (!queue.attributes.fifo || !label) return;
    std::vector<ReferenceQueue::SeenId>& uses = queue.seen[id_of(entry, *label)];
    const bool first =
        std::ranges::none_of(uses, [this](const auto& use) { return use.first && time_.ms < use.until_ms; });
    uses.push_back({std::string(label->group), seq, time_.ms + five_minutes_ms, first});
}

// Returns true if the receive has to bring the messages of an earlier one. It is judged then.
bool GroupJudge::repeats_attempt(QueueId id, ReferenceQueue& queue, const queue::Receive& receive,
                                 const queue::ReceiveReply& reply, int64_t visibility_ms) {
    const auto earlier = queue.attempts.find(receive.attempt);
    if (earlier == queue.attempts.end()) return false;
    for (const auto& [seq, then] : earlier->second) {
        const Message* now = queue.find(seq);
        if (now == nullptr || now->state != queue::MessageState::leased || now->epoch != then.epoch ||
            now->lease_changes != then.lease_changes || now->due_ms <= time_.ms ||
            now->received_ms + five_minutes_ms <= time_.ms || queue.has_expired(*now, time_.ms)) {
            return false;
        }
    }
    const auto same = [](const queue::Delivery& given, const std::pair<MessageSeq, Message>& then) {
        return given.seq == then.first && given.epoch.value == then.second.epoch;
    };
    if (!std::ranges::equal(
            reply.deliveries,
            std::span(earlier->second).first(std::min<size_t>(earlier->second.size(), receive.messages_max)), same)) {
        found("Q10", "a receive attempt id brings other messages than the first time");
        return true;
    }
    for (const queue::Delivery& given : reply.deliveries) {
        const int64_t until_ms =
            std::min(time_.ms + visibility_ms, queue.find(given.seq)->received_ms + 12 * 3'600'000);
        if (given.leased_until.ms != until_ms) found("Q15", "a repeated attempt has not begun its leases anew");
        queue.set_due(given.seq, until_ms, time_.ms);
        leases_[{id, given.seq, given.epoch}].until.push_back(given.leased_until);
    }
    return true;
}

void GroupJudge::pass_over(ReferenceQueue& queue, MessageSeq seq) {
    const Message* message = queue.find(seq);
    if (message == nullptr || message->state != queue::MessageState::ready) {
        return found("Q16", fmt::format("a receive has passed over message {}, which was not ready", seq.value));
    }
    if (queue.past_retention(*message, time_.ms)) return queue.remove(seq, &queue::Counters::expired);
    if (queue.attributes.receives_max == 0 || message->epoch < queue.attributes.receives_max) {
        found("Q16", fmt::format("message {} is a dead letter after {} receives", seq.value, message->epoch));
    }
    queue.set_leaving(seq, Message::Leaving::dead);
}

bool GroupJudge::has_receivable(const ReferenceQueue& queue) const {
    const QueueAttributes& attributes = queue.attributes;
    if ((attributes.paused & receives_paused) != 0) return false;
    if (attributes.fifo && queue.counters().leased >= attributes.leased_messages_max) return false;
    return std::ranges::any_of(queue.ready(), [&](MessageSeq seq) {
        return !queue.past_retention(*queue.find(seq), time_.ms) &&
               (!attributes.fifo || ahead_of(queue, seq, {}) == nullptr);
    });
}

// `with_it` are the messages that the same receive has handed out before this one.
void GroupJudge::check_turn(const ReferenceQueue& queue, MessageSeq seq, const std::set<MessageSeq>& with_it) const {
    const Message* message = queue.find(seq);
    if (message == nullptr) return;
    if (queue.attributes.fifo) {
        const Message* ahead = ahead_of(queue, seq, with_it);
        if (ahead == nullptr) return;
        return found(ahead->state == queue::MessageState::leased ? "Q8" : "Q7",
                     fmt::format("message {} has overtaken an earlier one of group {}", seq.value, message->group));
    }
    const ReferenceQueue::Service& own = queue.tenants().at({message->group, message->priority});
    for (const auto& [tenant, other] : queue.tenants()) {
        if (other.ready == 0 || &other == &own || tenant.second < message->priority) continue;
        const uint64_t step = 16;  // of the contract
        const char* why = tenant.second > message->priority         ? "has a higher priority"
                          : other.leased / step < own.leased / step ? "holds fewer leases"
                          : other.leased / step == own.leased / step && other.waits_since < own.served
                              ? "has waited for a whole round"
                              : nullptr;
        if (why != nullptr)
            found("Q28", fmt::format("message {} goes before tenant '{}', who {}", seq.value, tenant.first, why));
    }
}

}  // namespace quern::harness
