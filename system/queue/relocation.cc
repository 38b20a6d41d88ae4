// A queue leaves this group, or comes to it. tests/models/queue_move shows what goes wrong without each guard.
#include "system/base/planted_bug.h"
#include "system/queue/encoding.h"
#include "system/queue/group_impl.h"

namespace quern::queue {

namespace {

constexpr size_t state_size_bytes = 4;

CatalogueVersion last_decision(const QueueData& data) { return std::max(data.home, data.move); }

Error too_long(const char* what, uint64_t limit, uint64_t actual) {
    return Error(ErrorCode::over_limit, std::string("the queue cannot move, since it has too many ") + what,
                 static_cast<int64_t>(limit), static_cast<int64_t>(actual));
}

// Forgets the sessions whose tokens have all expired. They would take the places of live ones in the other group.
void forget_expired(SessionImage& sessions, ClusterTime now) {
    std::erase_if(sessions.sessions, [&](const Shared<SessionData>& session) {
        const bool expired = session->expires_max.ms != 0 && session->expires_max < now;
        if (expired) sessions.floor = std::max(sessions.floor, session->expires_max);
        return expired;
    });
}

// Leaves all sessions in, also those without a reply of the queue: a token that they have acknowledged may come again.
SessionImage sessions_for(QueueId queue, SessionImage sessions) {
    for (Shared<SessionData>& session : sessions.sessions) {
        auto* own = new SessionData;
        Shared<SessionData> shared(own);
        own->id = session->id;
        own->user = session->user;
        own->low = PLANTED(acknowledged_left_behind) ? 0 : session->low;
        own->floor = session->floor;
        own->last_used = session->last_used;
        own->expires_max = session->expires_max;
        for (const StoredResult& result : session->results) {
            if (queue_of_reply(result.reply) == queue && !PLANTED(results_left_behind)) own->results.push_back(result);
        }
        session = std::move(shared);
    }
    return sessions;
}

struct DecodedImage {
    GroupImage state;
    ByteSpan contents;
};

Result<DecodedImage> decode_queue_image(ByteSpan image, QueueId queue) {
    ByteReader in(image);
    const size_t state_bytes = in.u32();
    if (!in.ok() || state_bytes > image.size() - state_size_bytes) {
        return fail(ErrorCode::corrupt, "the image of the queue is cut off");
    }
    Result<GroupImage> state = decode_image({Buffer::copy_of(image.subspan(state_size_bytes, state_bytes))});
    if (!state) return fail(std::move(state.error()));
    const ByteSpan contents = image.subspan(state_size_bytes + state_bytes);
    const bool whole = state->queues.size() == 1 && state->queues[0].id == queue && state->retired.empty() &&
                       state->queues[0].data->counters.live_bytes == contents.size();
    if (!whole) return fail(ErrorCode::corrupt, "the image is not that of this queue with its contents");
    return DecodedImage{std::move(*state), contents};
}

// Lets the messages refer to their contents in the entry `index`, where they stand in a row from `offset` on.
void set_bodies(MessageTable& table, LogIndex index, uint32_t offset) {
    for (MessageSeq seq = table.next(MessageSeq{0}); seq != no_message; seq = table.next(seq.next())) {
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
    const Usage held = queue->usage();
    if (held.messages > bounds_.moved_messages_max) {
        return {too_long("messages", bounds_.moved_messages_max, held.messages)};
    }
    if (held.bytes > bounds_.moved_bytes_max) return {too_long("bytes", bounds_.moved_bytes_max, held.bytes)};
    queue->set_place(queue->data().home, move);
    dropped.push_back(command.queue);
    hash.add(command.queue.value);
    hash.add(move.value);
    return {Done{}};
}

// The sessions are taken as they are now, not as they were at the seal. They can only have lost replies of the queue
// since, and then they say so by their floors.
Result<QueueImageParts> GroupState::Impl::image_of(QueueId id) const {
    const QueueState* queue = find(id);
    QUERN_ASSERT(queue != nullptr && queue->data().move);
    GroupImage state;
    state.time = time;
    SessionImage remembered = sessions.image();
    forget_expired(remembered, time);
    state.sessions = sessions_for(id, std::move(remembered));
    const auto may_repeat = [this](const Shared<SessionData>& session) {
        return !session->results.empty() && session->expires_max >= time;
    };
    const bool unused = queue->usage().messages == 0 && std::ranges::none_of(state.sessions.sessions, may_repeat);
    state.queues.push_back({id, queue->share()});
    const std::unique_ptr<FrozenGroup> frozen = make_frozen(std::move(state));
    const Buffer encoded = frozen->next_chunk(limits::queue_image_bytes_max);
    const uint64_t bytes = state_size_bytes + encoded.size() + queue->usage().bytes;
    if (bytes > limits::queue_image_bytes_max) {
        return fail(too_long("bytes with the replies that are remembered", limits::queue_image_bytes_max, bytes));
    }
    std::string head;
    ByteWriter(head).u32(static_cast<uint32_t>(encoded.size()));
    head += encoded.text();
    return QueueImageParts{Buffer::copy_of(head), frozen->next_bodies(SIZE_MAX), unused};
}

Reply GroupState::Impl::adopt(const Command& command, const AdoptQueue& operation, const uint8_t* payload) {
    const CatalogueVersion move = command.record_version;
    if (operation.as_of < floor && !PLANTED(late_adoption_taken)) {
        return {Error(ErrorCode::stale_catalogue, "queues were dropped since that version")};
    }
    QueueState* older = find(command.queue);
    if (older != nullptr && move && older->data().move == move) return {Done{}};
    if (!move || (older != nullptr && (!older->data().move || last_decision(older->data()) > move))) {
        return {Error(ErrorCode::stale_catalogue, "that move is over")};
    }
    Result<DecodedImage> image = decode_queue_image(operation.image, command.queue);
    if (!image) return {std::move(image.error())};
    // Otherwise time would go back for the queue, and a token that has expired there could be applied here.
    if (image->state.time > time) {
        return {Error(ErrorCode::overloaded, "the group's time is behind that of the queue", image->state.time.ms,
                      time.ms)};
    }
    if (older != nullptr) remove(*older);
    Shared<QueueData> data = std::move(image->state.queues[0].data);
    data.edit().move = move;
    set_bodies(data.edit().table, index, static_cast<uint32_t>(image->contents.data() - payload));
    QueueState& queue = queues.try_emplace(command.queue, command.queue, std::move(data), bounds_).first->second;
    sessions.join(image->state.sessions, time);
    hash.add(command.queue.value);
    hash.add(move.value);
    hash.add(queue.data().next_seq.value);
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
