// A queue leaves this group, or comes to it. tests/models/queue_move shows what goes wrong without each guard.
#include "system/base/planted/planted_bug.h"
#include "system/queue/group_impl.h"
#include "system/queue/transfer/decoded_queue_image.h"

namespace quern::queue {

namespace {

CatalogueVersion last_decision(const QueueData& data) { return std::max(data.home, data.move); }

// Returns the first message whose contents come with the image. The older copy must have all those before it.
Result<MessageSeq> first_with_contents(const DecodedQueueImage& image, const QueueState* older) {
    const MessageTable& table = image.queue().table;
    MessageSeq seq = table.next(MessageSeq{0});
    for (uint64_t left = image.queue().counters.live_bytes - image.contents.size(); left > 0;) {
        const uint32_t size_bytes = table.find(seq)->size_bytes;
        const MessageRecord* ahead = older == nullptr ? nullptr : older->data().table.find(seq);
        if (ahead == nullptr || ahead->size_bytes != size_bytes || size_bytes > left) {
            return fail(ErrorCode::corrupt, "the image leaves out contents that no pre-copy has brought");
        }
        left -= size_bytes;
        seq = table.next(seq.next());
    }
    return seq;
}

// Gives the messages before `end` the bodies that they have in the older copy.
void take_bodies(MessageTable& table, MessageSeq end, QueueState& older) {
    for (MessageSeq seq = table.next(MessageSeq{0}); seq < end; seq = table.next(seq.next())) {
        const MessageRecord& ahead = *older.data().table.find(seq);
        MessageRecord& record = table.edit(seq, table.state(seq));
        record.index = ahead.index;
        record.offset_bytes = ahead.offset_bytes;
        if (!PLANTED(precopied_bodies_freed)) older.give_away(seq);
    }
}

// Lets the messages from `first` on refer to their contents in the entry `index`, where they stand in a row from
// `offset` on.
void set_bodies(MessageTable& table, MessageSeq first, LogIndex index, uint32_t offset) {
    for (MessageSeq seq = first; seq != no_message; seq = table.next(seq.next())) {
        MessageRecord& record = table.edit(seq, table.state(seq));
        record.index = index.value;
        record.offset_bytes = record.size_bytes == 0 ? 0 : offset;
        offset += record.size_bytes;
    }
}

}  // namespace

Reply GroupState::Impl::seal(const Command& command) {
    const CatalogueVersion move = command.record_version;
    QueueState* queue = find(command.queue);
    if (queue == nullptr) return {Error(ErrorCode::needs_attributes)};
    if (!move || move < last_decision(queue->data())) return {Error(ErrorCode::stale_catalogue, "that move is over")};
    if (move == queue->data().move) return {Done{}};
    if (Result<void> movable = check_movable(*queue); !movable) return {std::move(movable.error())};
    if (!queue->data().move) totals.remove(queue->data().counted());
    queue->set_place(queue->data().home, move);
    chores.note(command.queue, nullptr);
    dropped.push_back(command.queue);
    hash.add(command.queue.value);
    hash.add(move.value);
    return {Done{}};
}

Reply GroupState::Impl::adopt(const Command& command, const AdoptQueue& operation, const uint8_t* payload) {
    const CatalogueVersion move = command.record_version;
    if (operation.as_of < floor && !PLANTED(late_adoption_taken)) {
        return {Error(ErrorCode::stale_catalogue, "queues were dropped since that version")};
    }
    QueueState* older = find(command.queue);
    if (older != nullptr && move && older->data().move == move) return {Done{}};
    if (move.value <= 1 || (older != nullptr && (!older->data().move || last_decision(older->data()) > move))) {
        return {Error(ErrorCode::stale_catalogue, "that move is over")};
    }
    Result<DecodedQueueImage> image = decode_queue_image(operation.image, command.queue);
    if (!image) return {std::move(image.error())};
    // Otherwise time would go back for the queue, and a token that has expired there could be applied here.
    if (image->state.time > time) {
        return {Error(ErrorCode::overloaded, "the group's time is behind that of the queue", image->state.time.ms,
                      time.ms)};
    }
    // Time may have jumped since, and the image would lack the restart of retention that its group has made.
    if (level >= evidence_level && !image->is_precopy() &&
        time.ms - image->state.time.ms > limits::request_horizon_ms_max) {
        return {Error(ErrorCode::overloaded, "the queue's image is too old")};
    }
    // A pre-copy counts as closed just before the move. So no earlier decision drops it, and the image replaces it.
    const CatalogueVersion closed_by = image->is_precopy() && !PLANTED(precopy_counts_as_image) ? move.prev() : move;
    // Of two pre-copies the later one stays. It has whatever the image of either mover leaves out.
    if (older != nullptr && older->data().move == closed_by && older->data().next_seq() >= image->queue().next_seq()) {
        return {Done{}};
    }
    const Result<MessageSeq> first = first_with_contents(*image, older);
    if (!first) return {first.error()};
    Shared<QueueData> data = std::move(image->state.queues[0].data);
    data.edit().move = closed_by;
    raise_level(image->state.level);
    data.edit().level = level;
    if (older != nullptr) {
        take_bodies(data.edit().table, *first, *older);
        remove(*older);
    }
    set_bodies(data.edit().table, *first, index, static_cast<uint32_t>(image->contents.data() - payload));
    QueueState& queue = queues.try_emplace(command.queue, command.queue, std::move(data), bounds_).first->second;
    sessions.join(image->state.sessions, time);
    sdk_calls.join(command.queue, image->state.sdk_calls, time);
    hash.add(command.queue.value);
    hash.add(closed_by.value);
    hash.add(queue.data().next_seq().value);
    changed(queue);
    return {Done{}};
}

Reply GroupState::Impl::drop_copy(const Command& command) {
    const CatalogueVersion home = command.record_version;
    floor = std::max(floor, home);
    copies_dropped = std::max(copies_dropped, home);
    hash.add(floor.value);
    QueueState* copy = find(command.queue);
    if (copy != nullptr && (last_decision(copy->data()) < home || PLANTED(late_drop_takes_all))) remove(*copy);
    return {Done{}};
}

}  // namespace quern::queue
