// Works out which subscriptions have yet to get each message of a topic, from what is left of the topic and of the queues
// that it delivers to. Either side may be ahead of the other.
#pragma once

#include <deque>

#include "system/disk/salvage/group_remains.h"
#include "system/metadata/types.h"

namespace quern::disk {

// What one group has of a queue or topic, and where its contents are.
struct RemainsInGroup {
    GroupHistory* history = nullptr;
    const QueueRemains* remains = nullptr;
};

class TopicRemains {
public:
    struct Message {
        GroupHistory* history = nullptr;
        KeptMessage kept{};
    };
    struct Stray {
        const Message* message = nullptr;  // without recipients
        bool raw = false;
    };
    // Returns the last batch from `source` that `target` has judged; null if there is none.
    using FindArrival = std::function<const queue::Arrival*(QueueId target, QueueId source)>;
    using Visitor = std::function<void(GroupHistory&, const KeptMessage&)>;

    // `copies` has the most advanced one first, and outlives this object.
    TopicRemains(QueueId id, const std::vector<RemainsInGroup>& copies, FindArrival find_arrival)
        : id_(id), copies_(copies), find_arrival_(std::move(find_arrival)) {}

    // Adds a subscription of the topic's record. `only_target` is its queue if no message can go elsewhere, or else 0.
    void add_subscription(SubscriptionId subscription, QueueId only_target);
    // Undoes one of that copy's departures.
    void put_back(const RemainsInGroup& copy, const Departure& departure);
    // Visits the messages that those subscriptions have yet to get, oldest first. Call it once, after the above.
    void visit(const Visitor& visitor);
    // Returns the backlogs of all other subscriptions, oldest message first. visit() finds them.
    const std::map<SubscriptionId, std::vector<Stray>>& stray_backlogs() const { return stray_backlogs_; }

private:
    bool has_arrived(MessageSeq seq, const queue::SavedRecipient& recipient) const;
    void hand_on(Message message, const Visitor& visitor);

    const QueueId id_;
    const std::vector<RemainsInGroup>& copies_;
    const FindArrival find_arrival_;
    std::map<SubscriptionId, MessageSeq> subscriptions_;  // each with the last message that its queue is known to have
    std::map<MessageSeq, Message> put_back_;
    std::deque<Message> strays_;
    std::map<SubscriptionId, std::vector<Stray>> stray_backlogs_;
};

// Turns a message of this topic into the copy that a subscribed queue of the same type gets. Returns its new content.
Buffer as_delivered(queue::SavedMessage& message, const Buffer& content, const metadata::QueueName& topic,
                    ClusterId cluster, bool raw);

}  // namespace quern::disk
