#include "system/replica/service/deliveries.h"

#include <algorithm>

namespace quern::replica {

namespace {

bool holds(const queue::GroupState& state, QueueId queue, const queue::Delivery& delivery) {
    const auto next = state.peek(queue, delivery.seq, 1);
    return !next.empty() && next[0].message.seq == delivery.seq;
}

}  // namespace

bool all_gone(const queue::GroupState& state, QueueId queue, const std::vector<queue::Delivery>& deliveries) {
    return !deliveries.empty() && std::none_of(deliveries.begin(), deliveries.end(),
                                               [&](const auto& delivery) { return holds(state, queue, delivery); });
}

wire::ReceivedMessage message_of(const queue::Delivery& delivery, Buffer content) {
    return {.seq = delivery.seq,
            .receive_count = delivery.receive_count,
            .sent = delivery.sent,
            .first_received = delivery.first_received,
            .leased_until = delivery.leased_until,
            .content = std::move(content),
            .body_bytes = delivery.body_bytes,
            .label_bytes = delivery.label_bytes};
}

wire::ReceiveResponse received_messages(const queue::GroupState& state, QueueId queue, const ClusterKeys& keys,
                                        Log& log, const std::vector<queue::Delivery>& deliveries,
                                        std::vector<Result<Buffer>>& found) {
    wire::ReceiveResponse body;
    std::set<uint64_t> held_up;  // lanes
    for (size_t i = 0; i < deliveries.size(); ++i) {
        const queue::Delivery& delivery = deliveries[i];
        if (!found[i] && holds(state, queue, delivery)) {
            log.write(LogLevel::error, {"replica", "body_unreadable"},
                      "body not readable: " + found[i].error().to_string());
            if (state.attributes(queue)->fifo) held_up.insert(delivery.lane);
        }
        if (!found[i] || held_up.contains(delivery.lane)) continue;
        body.messages.push_back(message_of(delivery, std::move(*found[i])));
        body.messages.back().receipt =
            queue::seal_receipt(keys.current().receipt, {queue, delivery.seq, delivery.epoch});
    }
    return body;
}

wire::PeekResponse peeked_messages(const std::vector<queue::GroupState::Peeked>& peeked,
                                   std::vector<Result<Buffer>>& found) {
    wire::PeekResponse body;
    for (size_t i = 0; i < peeked.size(); ++i) {
        if (!found[i]) continue;  // deleted since, or damaged here
        body.messages.push_back(
            {message_of(peeked[i].message, std::move(*found[i])), static_cast<uint8_t>(peeked[i].state)});
    }
    return body;
}

}  // namespace quern::replica
