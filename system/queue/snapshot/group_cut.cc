#include "system/queue/snapshot/group_cut.h"

#include <algorithm>
#include <bit>

#include "system/base/planted/planted_bug.h"

namespace quern::queue {

namespace {

constexpr uint64_t page_bytes_target = 2u << 20;
constexpr uint64_t queue_ids_per_page = 1024;
constexpr size_t empty_queues_per_page = 16 * 1024;

std::vector<SavedRecipient> recipients_in(const Backlogs& backlogs, MessageSeq seq) {
    std::vector<SavedRecipient> saved;
    for (const Recipient& recipient : backlogs.recipients_of(seq)) {
        SavedRecipient& one = saved.emplace_back(SavedRecipient{recipient.subscription, recipient.raw});
        const Backlog& backlog = *backlogs.find(recipient.subscription);
        if (!backlog.is_in_batch(seq)) continue;
        one.target = backlog.batch->target;
        one.batch = backlog.batch->number;
    }
    return saved;
}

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
    if (data.attributes.topic && data.extras) saved.recipients = recipients_in(data.extras->backlogs, seq);
    return saved;
}

// Ends a full page where the IDs of two neighbours differ in the highest bit. That place does not depend on where the
// page began, so a deleted message does not shift the pages after it, and the next backup can reuse them.
void end_at_stable_boundary(GroupCut::Page& page) {
    size_t end = 0;
    std::pair<uint64_t, uint64_t> best;
    for (size_t i = 1; i <= page.messages.size(); ++i) {
        const MessageId before = page.messages[i - 1].id;
        const MessageId after = i < page.messages.size() ? page.messages[i].id : page.next;
        const std::pair<uint64_t, uint64_t> rank{std::bit_width(before.queue.value ^ after.queue.value),
                                                 std::bit_width(before.seq.value ^ after.seq.value)};
        if (rank < best) continue;
        best = rank;
        end = i;
    }
    if (end < page.messages.size()) page.next = page.messages[end].id;
    page.messages.resize(end);
    page.bodies.resize(end);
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
                if (!is_round) end_at_stable_boundary(page);
            } else if (!PLANTED(cut_leaves_leases_out) || data.table.state(seq) != MessageState::leased) {
                page.messages.push_back(saved_of(queue->id, data, seq));
                page.bodies.push_back(data.delivery_of(seq, *data.table.find(seq)).content);
                bytes += page.bodies.back().size_bytes + page.messages.back().recipients.size() * saved_recipient_bytes;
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
