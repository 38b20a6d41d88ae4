// A group whose queue `orders` is a topic, with short functions for the steps of a delivery.
#pragma once

#include "system/queue/label.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/routes.h"
#include "tests/unit/queue/group_fixture.h"

namespace quern::queue::test {

inline Attributes as_topic(Attributes attributes = {}) {
    attributes.topic = true;
    attributes.retention_ms = span_ms_max;
    return attributes;
}

inline std::vector<uint64_t> numbers_of(const std::vector<MessageSeq>& messages) {
    std::vector<uint64_t> numbers(messages.size());
    std::ranges::transform(messages, numbers.begin(), &MessageSeq::value);
    return numbers;
}

struct TopicFixture : GroupFixture {
    explicit TopicFixture(const Attributes& attributes = {}) : GroupFixture(newest_level, as_topic(attributes)) {}

    SendResult publish(const Route& route, Token token = {}, const Label& label = {}) {
        std::string bytes = "body";
        const uint32_t label_bytes = append_label(label, bytes);
        contents.replace(0, bytes.size(), bytes);
        SendEntry entry{content(bytes.size()), 4, -1, label_bytes};
        hash_label(entry, *group.attributes(orders));
        const Reply reply = apply(orders, Send{{entry}, false, encode_routes({&route, 1})}, token);
        return std::get<SendReply>(reply.result).results.at(0);
    }
    SendResult publish_to(std::initializer_list<SubscriptionId> subscriptions) {
        Route route;
        for (const SubscriptionId subscription : subscriptions) route.recipients.push_back({subscription, true});
        return publish(route);
    }
    std::vector<uint64_t> begin(SubscriptionId subscription, QueueId target = QueueId(8),
                                uint64_t diverts_through = 0) {
        const Reply reply = apply(orders, BeginTransfer{target, 0, {}, subscription, MessageSeq(diverts_through)});
        return numbers_of(std::get<BeginReply>(reply.result).taken);
    }
    void end(SubscriptionId subscription, uint64_t batch, uint64_t through, ErrorCode obstacle = ErrorCode::ok) {
        apply(orders, EndTransfer{batch, MessageSeq(through), obstacle, 0, false, subscription});
    }
    uint64_t discard(SubscriptionId subscription, uint64_t through) {
        return std::get<PurgeReply>(apply(orders, DiscardBacklog{subscription, MessageSeq(through)}).result).purged;
    }
    TransferWork work(SubscriptionId subscription) const { return group.transfer_work(orders, subscription); }
    void restart() {
        const uint64_t hash = group.state_hash();
        group = GroupState::restore(snapshot(group)).value();
        EXPECT_EQ(group.state_hash(), hash);
    }
};

}  // namespace quern::queue::test
