// Making and reading the images and pre-copies of queues that move.
#include "system/queue/transfer/queue_image.h"

#include "system/base/planted/planted_bug.h"
#include "system/queue/counter_table.h"
#include "system/queue/encoding.h"
#include "system/queue/group_impl.h"
#include "system/queue/transfer/decoded_queue_image.h"

namespace quern::queue {

namespace {

constexpr size_t state_size_bytes = 4;

Error too_long_to_move(const char* what, uint64_t limit, uint64_t actual) {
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

// True if a retry of one of these calls would be answered wrongly once their partition is gone. It would rightly find
// nothing to purge there, and a refusal has had no effect.
bool need_their_partition(const SdkCallImage& calls) {
    for (const auto& [user, log] : calls) {
        for (auto at = log.begin(); at != log.end(); at = log.next(at)) {
            const std::string_view reply = log.at(at).reply;
            if (!load_refusal(reply) && !is_reply_to(OperationKind::purge, reply)) return true;
        }
    }
    return false;
}

// Releases before evidence_level refuse a larger image.
constexpr size_t earlier_image_bytes_max = size_t{8} * 1024 * 1024;

// Lists the bodies of the state's one queue from `contents_from` on.
Result<QueueImageParts> encode_parts(GroupImage state, MessageSeq contents_from) {
    const Shared<QueueData> queue = state.queues[0].data;
    const size_t bytes_max = state.level >= evidence_level ? limits::queue_image_bytes_max : earlier_image_bytes_max;
    const Buffer encoded = make_frozen(std::move(state))->next_chunk(bytes_max);
    uint64_t bytes = state_size_bytes + encoded.size();
    std::string head;
    ByteWriter(head).u32(static_cast<uint32_t>(encoded.size()));
    head += encoded.text();
    QueueImageParts parts{Buffer::copy_of(head), {}};
    const MessageTable& table = queue->table;
    for (MessageSeq seq = table.next(contents_from); seq != no_message; seq = table.next(seq.next())) {
        parts.bodies.push_back(queue->delivery_of(seq, *table.find(seq)).content);
        bytes += parts.bodies.back().size_bytes;
    }
    if (bytes > bytes_max) {
        return fail(too_long_to_move("bytes with the replies that are remembered", bytes_max, bytes));
    }
    return parts;
}

// Returns an open queue that has only the numbers and the sizes of the messages before `end`. It holds no time, so any
// group can adopt it at once.
Shared<QueueData> outline_of(const QueueData& queue, MessageSeq end) {
    Shared<QueueData> shared(new QueueData);
    QueueData& outline = shared.edit();
    outline.attributes = queue.attributes;
    outline.attributes.fifo = false;   // it has no lanes
    outline.attributes.topic = false;  // nor backlogs
    outline.version = queue.version;
    outline.owner = queue.owner;
    outline.home = queue.home;
    for (MessageSeq seq = queue.table.next(MessageSeq{0}); seq < end; seq = queue.table.next(seq.next())) {
        const MessageRecord& from = *queue.table.find(seq);
        outline.table.append(seq, MessageState::ready) = {
            .index = from.index, .offset_bytes = from.offset_bytes, .size_bytes = from.size_bytes};
        outline.counters.live_bytes += from.size_bytes;
    }
    outline.counters.ready = outline.table.size();
    outline.counters.sent = end.value - 1;
    outline.counters.deleted = outline.counters.sent - outline.counters.ready;
    return shared;
}

Result<QueueImageParts> encode_precopy(const QueueState& queue, MessageSeq end) {
    GroupImage state;
    state.queues.push_back({queue.id(), outline_of(queue.data(), end)});
    Result<QueueImageParts> parts = encode_parts(std::move(state), MessageSeq{0});
    if (parts) parts->precopy_end = end;
    return parts;
}

}  // namespace

Result<void> GroupState::Impl::check_movable(const QueueState& queue) const {
    const Usage held = queue.usage();
    if (held.messages > bounds_.moved_messages_max) {
        return fail(
            too_long_to_move(queue.data().extras ? "messages, labels, last errors and deduplication ids" : "messages",
                             bounds_.moved_messages_max, held.messages));
    }
    if (held.bytes > bounds_.moved_bytes_max)
        return fail(too_long_to_move("bytes", bounds_.moved_bytes_max, held.bytes));
    return {};
}

// The sessions are taken as they are now, not as they were at the seal. They can only have lost replies of the queue
// since, and then they say so by their floors.
Result<QueueImageParts> GroupState::Impl::image_of(QueueId id, MessageSeq contents_from) const {
    const QueueState* queue = find(id);
    QUERN_ASSERT(queue != nullptr && queue->data().move);
    GroupImage state;
    state.time = time;
    state.level = level;
    SessionImage remembered = sessions.image();
    forget_expired(remembered, time);
    state.sessions = sessions_for(id, std::move(remembered));
    const auto may_repeat = [this](const Shared<SessionData>& session) {
        return !session->results.empty() && session->expires_max >= time;
    };
    state.sdk_calls = sdk_calls_of(*queue);
    const QueueData& data = queue->data();
    // The first partition may not have counted the end of this one's share yet.
    constexpr int64_t share_report_ms = 60'000;
    const bool owes_count =
        data.extras && !data.extras->redrives.empty() && time < data.extras->redrive_due.plus_ms(share_report_ms);
    const bool unused = data.counters.live() == 0 && !owes_count &&
                        std::ranges::none_of(state.sessions.sessions, may_repeat) &&
                        !need_their_partition(state.sdk_calls);
    state.queues.push_back({id, queue->share()});
    Result<QueueImageParts> parts = encode_parts(std::move(state), contents_from);
    if (parts) parts->unused = unused;
    if (parts && unused) parts->totals = totals_of(data.counters, data.extras ? data.extras->moved : 0);
    // A balancer that takes over a move does not know of the pre-copy. If the contents leave no room for the replies, it
    // gets them first.
    const bool wants_all_contents = contents_from == MessageSeq{1} && queue->data().counters.live_bytes > 0;
    return parts || !wants_all_contents ? parts : encode_precopy(*queue, queue->data().next_seq());
}

std::optional<QueueImageParts> GroupState::Impl::precopy_of(QueueId id, CatalogueVersion move, MessageSeq end) const {
    const QueueState* queue = find_open(id);
    if (queue == nullptr || !check_movable(*queue)) return std::nullopt;
    // The copy would carry the decision that has ended the move, and so the DropCopy of that decision would spare it.
    if (move < queue->data().home && !PLANTED(precopy_of_ended_move)) return std::nullopt;
    QUERN_ASSERT(end.value > 0);
    Result<QueueImageParts> parts = encode_precopy(*queue, std::min(end, queue->data().next_seq()));
    if (!parts) return std::nullopt;
    return std::move(*parts);
}

Result<DecodedQueueImage> decode_queue_image(ByteSpan image, QueueId queue) {
    ByteReader in(image);
    const size_t state_bytes = in.u32();
    if (!in.ok() || state_bytes > image.size() - state_size_bytes) {
        return fail(ErrorCode::corrupt, "the image of the queue is cut off");
    }
    Result<GroupImage> state = decode_image({Buffer::copy_of(image.subspan(state_size_bytes, state_bytes))});
    if (!state) return fail(std::move(state.error()));
    const ByteSpan contents = image.subspan(state_size_bytes + state_bytes);
    const bool fits = state->queues.size() == 1 && state->queues[0].id == queue && state->retired.empty() &&
                      state->queues[0].data->counters.live_bytes >= contents.size();
    if (!fits) return fail(ErrorCode::corrupt, "the image is not that of this queue with its contents");
    return DecodedQueueImage{std::move(*state), contents};
}

}  // namespace quern::queue
