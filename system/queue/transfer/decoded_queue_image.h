// An image or a pre-copy (queue_image.h) as the group that adopts it has read it.
#pragma once

#include "system/queue/snapshot/group_image.h"

namespace quern::queue {

struct DecodedQueueImage {
    GroupImage state;   // has one queue
    ByteSpan contents;  // of its youngest messages, or of all

    const QueueData& queue() const { return *state.queues[0].data; }
    bool is_precopy() const { return !queue().move; }
};

// The result refers to `image`. corrupt: these are not the bytes of this queue.
Result<DecodedQueueImage> decode_queue_image(ByteSpan image, QueueId queue);

}  // namespace quern::queue
