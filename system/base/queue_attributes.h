// A queue's attributes (docs/concepts/guarantees.md): shared by the catalogue, which keeps them, and the queue state
// machine, which obeys them.
#pragma once

#include <cstdint>

#include "system/base/limits.h"

namespace quern {

enum class Overflow : uint8_t { reject = 0, drop_oldest = 1 };

// The bits of the attribute `paused`.
constexpr uint8_t sends_paused = 1;
constexpr uint8_t receives_paused = 2;

// 0 in the two queue size limits means none.
struct QueueAttributes {
    uint64_t message_bytes_max = limits::message_bytes_max;
    uint64_t queue_messages_max = 0;
    uint64_t queue_bytes_max = 0;
    Overflow overflow = Overflow::reject;
    bool fifo = false;                  // follows from the queue's name, and is set only for its data group
    uint8_t content_deduplication = 0;  // 1: a message without a deduplication id has the hash of its body as one
    uint8_t group_deduplication = 0;    // 1: a deduplication id counts within its message group only
    uint8_t priority_levels = 1;
    uint8_t paused = 0;
    uint16_t receives_max = 0;  // after so many receives a message goes to the dead-letter queue; 0: never
    int64_t visibility_ms = 30'000;
    int64_t delay_ms = 0;
    int64_t retention_ms = 4LL * 24 * 3600 * 1000;
    int64_t receive_wait_ms = 0;
    uint64_t leased_messages_max = limits::leased_messages_default_max;
    uint64_t partitions = 1;  // how many parts it may have; a data group always gets 1
    bool topic = false;       // like `fifo`, it follows from the name and is set only for the data group
    bool operator==(const QueueAttributes&) const = default;

    // True if one of the attributes from `fifo` to `receives_max`, or `topic`, is not at its default. Older formats lack these.
    bool has_rules() const {
        return fifo || content_deduplication != 0 || group_deduplication != 0 || priority_levels != 1 || paused != 0 ||
               receives_max != 0 || topic;
    }
};

}  // namespace quern
