#include "system/disk/salvage/topic_remains.h"

#include <algorithm>

#include "system/topic/delivery.h"

namespace quern::disk {

namespace {

// Envelopes take their ids from the numbers. After a lost entry those are unknown, and a guess could repeat an id that a
// consumer has seen on another message. So such messages are numbered from here on, which no topic reaches.
constexpr MessageSeq first_made_up_number{uint64_t{1} << 48};

}  // namespace

// A backlog is delivered in order, so a queue that has one of its messages has had all earlier ones.
void TopicRemains::add_subscription(SubscriptionId subscription, QueueId only_target) {
    const queue::Arrival* last = only_target ? find_arrival_(only_target, QueueId(subscription.value)) : nullptr;
    subscriptions_[subscription] = last != nullptr ? last->reply.through : MessageSeq{};
}

void TopicRemains::put_back(const RemainsInGroup& copy, const Departure& departure) {
    for (const auto& [seq, raw] : departure.deliveries) {
        Message& message =
            put_back_.try_emplace(seq, Message{copy.history, copy.remains->delivered.at(seq)}).first->second;
        message.kept.message.recipients.push_back({departure.subscription, raw});
    }
}

bool TopicRemains::has_arrived(MessageSeq seq, const queue::SavedRecipient& recipient) const {
    const auto known = subscriptions_.find(recipient.subscription);
    if (known != subscriptions_.end() && seq <= known->second) return true;
    const queue::Arrival* last =
        recipient.target ? find_arrival_(recipient.target, QueueId(recipient.subscription.value)) : nullptr;
    return last != nullptr && last->batch == recipient.batch && seq <= last->reply.through;
}

void TopicRemains::hand_on(Message message, const Visitor& visitor) {
    std::map<SubscriptionId, bool> recipients;
    for (const queue::SavedRecipient& one : std::exchange(message.kept.message.recipients, {}))
        recipients[one.subscription] = one.raw;
    const Message* stray = nullptr;
    std::vector<queue::SavedRecipient> known;
    for (const auto& [subscription, raw] : recipients) {
        if (subscriptions_.contains(subscription)) {
            known.push_back({subscription, raw});
            continue;
        }
        if (stray == nullptr) stray = &strays_.emplace_back(message);
        stray_backlogs_[subscription].push_back({stray, raw});
    }
    if (known.empty()) return;
    message.kept.message.recipients = std::move(known);
    visitor(*message.history, message.kept);
}

void TopicRemains::visit(const Visitor& visitor) {
    const auto hand_on_before = [&](MessageSeq end) {
        while (!put_back_.empty() && put_back_.begin()->first < end)
            hand_on(std::move(put_back_.extract(put_back_.begin()).mapped()), visitor);
    };
    const RemainsInGroup& best = copies_.front();
    best.remains->visit(id_, [&](const KeptMessage& kept) {
        const MessageSeq seq = kept.message.id.seq;
        hand_on_before(seq);
        Message message{best.history, kept};
        std::vector<queue::SavedRecipient>& recipients = message.kept.message.recipients;
        std::erase_if(recipients, [&](const queue::SavedRecipient& one) { return has_arrived(seq, one); });
        if (const auto more = put_back_.extract(seq))
            std::ranges::copy(more.mapped().kept.message.recipients, std::back_inserter(recipients));
        hand_on(std::move(message), visitor);
    });
    hand_on_before(MessageSeq{UINT64_MAX});
    MessageSeq made_up = first_made_up_number;
    for (const RemainsInGroup& copy : copies_) {
        for (const KeptMessage& kept : copy.remains->later) {
            Message message{copy.history, kept};
            message.kept.message.id.seq = std::exchange(made_up, made_up.next());
            hand_on(std::move(message), visitor);
        }
    }
}

Buffer as_delivered(queue::SavedMessage& message, const Buffer& content, const metadata::QueueName& topic,
                    ClusterId cluster, bool raw) {
    wire::ReceivedMessage published;
    published.seq = message.id.seq;
    published.sent = message.sent;
    published.content = content;
    published.body_bytes = message.body_bytes;
    published.label_bytes = message.label_bytes;
    const metadata::Subscription unknown;
    const topic::Copy copy = topic::copy_for({topic, message.id.queue, unknown, cluster}, published, raw,
                                             metadata::is_fifo_name(topic.name));
    // A made-up name may be longer than the real one. An envelope that no longer fits gives way to the message as it is.
    if (copy.content.size() > limits::message_bytes_max + limits::label_bytes_max) return content;
    message.body_bytes = copy.body_bytes;
    message.label_bytes = copy.label_bytes;
    return Buffer::copy_of(copy.content);
}

}  // namespace quern::disk
