// The ids by which clients of SQS know messages: UUIDs of version 4. Consumers remember ids, so those of another cluster
// are other ones. The bits for version and variant take the place of the highest ones, which no id reaches.
#pragma once

#include "system/base/ids.h"
#include "system/queue/types.h"

namespace quern::sqs {

inline Uuid uuid_of(queue::MessageId message, ClusterId cluster) {
    const uint64_t high = message.queue.value ^ cluster.high;
    const uint64_t low = message.seq.value ^ cluster.low;
    return {high >> 12 << 16 | 0x4000 | (high & 0xfff), (low << 2 >> 2) | uint64_t{1} << 63};
}

inline queue::MessageId message_of(Uuid uuid, ClusterId cluster) {
    const uint64_t high = (uuid.high >> 16 << 12 | (uuid.high & 0xfff)) ^ cluster.high;
    return {QueueId(high << 4 >> 4), MessageSeq((uuid.low ^ cluster.low) << 2 >> 2)};
}

}  // namespace quern::sqs
