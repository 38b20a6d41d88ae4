// Predicts whether a send is worth a receive in its own log entry. Nothing replicated depends on the prediction.
#include "system/queue/group_impl.h"
#include "system/queue/label.h"

namespace quern::queue {

namespace {

// True if the message would be stored in a FIFO queue as the first of its lane.
bool would_open_lane(const QueueData& data, const SendEntry& entry, ClusterTime now, std::set<uint64_t>& opened) {
    if (entry.group == 0 || !entry.deduplication) return false;
    const std::optional<Label> label = decode_label(entry.content, entry.label_bytes);
    const uint64_t lane = lane_of(entry.group, label ? label->priority : 0);
    if (data.extras) {
        if (data.extras->seen.first_send_of(entry, data.attributes, now)) return false;
        if (data.extras->lanes.first_of(lane) != no_message) return false;
    }
    return opened.insert(lane).second;
}

}  // namespace

uint64_t GroupState::would_make_ready(const Command& send, std::set<uint64_t>& opened) const {
    const QueueState* queue = impl_->find_open(send.queue);
    if (queue == nullptr || send.token.only_looks_up() || remembers(send)) return 0;
    const QueueData& data = queue->data();
    const Send& messages = std::get<Send>(send.operation);
    if (data.attributes.paused != 0 || data.at_lease_limit() || queue->refusal(messages, time())) return 0;
    uint64_t count = 0;
    for (const SendEntry& entry : messages.entries) {
        if (delay_of(entry, data.attributes) > 0) continue;
        if (!data.attributes.fifo || would_open_lane(data, entry, time(), opened)) ++count;
    }
    return count;
}

}  // namespace quern::queue
