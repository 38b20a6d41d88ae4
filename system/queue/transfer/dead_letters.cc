// A dead letter waits in its queue, where no receive reaches it, until a batch takes it. If the queue allows more receives
// by then, it is ready again instead.
#include "system/queue/messages/queue_state.h"

namespace quern::queue {

BeginReply QueueState::take_dead_letters(ApplyContext& ctx, QueueId target) {
    const QueueData& d = *data_;
    const SharedSet<MessageSeq>& dead = d.extras->dead;
    BeginReply reply;
    uint64_t bytes = 0;
    size_t left = ctx.bounds.transfer_messages_max;
    for (const auto* one = dead.first(); one != nullptr && left > 0; one = dead.after(one->key), --left) {
        const MessageRecord& record = *d.table.find(one->key);
        if (!d.stays_dead(record, ctx.time)) {
            reply.revived.push_back(one->key);
        } else if (target && !d.has_expired(record, ctx.time)) {
            bytes += record.size_bytes;
            // One message is enough to see whether an obstacle has gone.
            const bool is_enough = bytes > ctx.bounds.transfer_bytes_max || d.extras->obstacle != ErrorCode::ok;
            if (!reply.taken.empty() && is_enough) break;
            reply.taken.push_back(one->key);
        }
    }
    for (const MessageSeq seq : reply.revived) {
        make_ready(seq, MessageState::delayed);
        ctx.hash.add(seq.value);
    }
    if (!reply.taken.empty()) open_batch(ctx, {target, false, ctx.time, reply.taken});
    return reply;
}

}  // namespace quern::queue
