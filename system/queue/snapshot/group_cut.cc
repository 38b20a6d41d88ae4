#include "system/queue/snapshot/group_cut.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

constexpr uint64_t page_bytes_target = 2u << 20;
constexpr uint64_t queue_ids_per_page = 1024;
constexpr size_t empty_queues_per_page = 16 * 1024;

// A lease is not saved, since its receipt would be of no use in another cluster. Nor does its receive count, which
// would make a dead letter of a message whose consumer has done nothing wrong.
SavedMessage saved_of(QueueId queue, const QueueData& data, MessageSeq seq) {
    const MessageRecord& record = *data.table.find(seq);
    const Mark mark = data.mark_of(seq);
    SavedMessage saved{.id = {queue, seq},
                       .sent = {record.sent_ms},
                       .receive_count = record.epoch - (data.table.state(seq) == MessageState::leased ? 1 : 0),
                       .first_received = {record.first_received_ms},
                       .source = mark.source,
                       .body_bytes = record.body_bytes,
                       .label_bytes = mark.label_bytes};
    if (data.table.state(seq) == MessageState::delayed && !is_leaving(record)) saved.due = {record.due_ms};
    if (data.is_in_batch(seq)) {
        saved.target = data.extras->batch->target;
        saved.batch = data.extras->batches;
    } else if (is_leaving(record)) {
        saved.batch = 1;
    }
    return saved;
}

}  // namespace

GroupCut::Page GroupCut::page(MessageId from) const {
    Page page;
    uint64_t bytes = 0;
    auto queue = std::ranges::lower_bound(image_.queues, from.queue, {}, &QueueImage::id);
    for (size_t visited = 0; queue != image_.queues.end(); ++queue, ++visited) {
        const QueueData& data = *queue->data;
        if (visited == empty_queues_per_page) return {page.messages, page.bodies, {queue->id, {}}};
        MessageSeq seq = data.next_unexpired(queue->id == from.queue ? from.seq : MessageSeq{}, at_);
        for (; seq != no_message && !page.next.queue; seq = data.next_unexpired(seq.next(), at_)) {
            const MessageId last = page.messages.empty() ? MessageId{queue->id, seq} : page.messages.back().id;
            const bool is_round = last.queue == queue->id
                                      ? last.seq.value / page_messages_max != seq.value / page_messages_max
                                      : last.queue.value / queue_ids_per_page != queue->id.value / queue_ids_per_page;
            if (is_round || bytes >= page_bytes_target || page.messages.size() == page_messages_max) {
                page.next = {queue->id, seq};
            } else if (!PLANTED(cut_leaves_leases_out) || data.table.state(seq) != MessageState::leased) {
                page.messages.push_back(saved_of(queue->id, data, seq));
                page.bodies.push_back(data.delivery_of(seq, *data.table.find(seq)).content);
                bytes += page.bodies.back().size_bytes;
            }
        }
        if (page.next.queue) break;
    }
    return page;
}

MessageSeq GroupCut::arrived(QueueId target, QueueId source, uint64_t batch) const {
    const auto queue = std::ranges::lower_bound(image_.queues, target, {}, &QueueImage::id);
    if (queue == image_.queues.end() || queue->id != target || !queue->data->extras) return {};
    const Arrival* arrival = queue->data->extras->arrivals.find(source, image_.time);
    return arrival != nullptr && arrival->batch == batch ? arrival->reply.through : MessageSeq{};
}

}  // namespace quern::queue
