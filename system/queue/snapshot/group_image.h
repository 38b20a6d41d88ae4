// The whole logical state of a group as a value that shares pages with the live one; and its encoding,
// docs/formats/group_state.md. What is not here (heaps, schedules, lists of ready queues) follows from it.
#pragma once

#include <memory>
#include <vector>

#include "system/base/session/session_table.h"
#include "system/queue/group_state.h"
#include "system/queue/messages/queue_state.h"
#include "system/queue/messages/retired_messages.h"
#include "system/queue/sdk_call_log.h"

namespace quern::queue {

// Changed when old readers cannot read what is written; readers for the last version are kept.
constexpr uint32_t group_state_version = 3;

struct QueueImage {
    QueueId id;
    Shared<QueueData> data;
    ClusterTime due_turn{};
    ClusterTime excess_turn{};
};

struct GroupImage {
    LogIndex index;
    ClusterTime time;
    uint32_t level = 0;
    CatalogueVersion catalogue_floor;
    CatalogueVersion copies_dropped;
    uint64_t rolling_hash = 0;
    SessionImage sessions;
    SdkCallImage sdk_calls;
    std::vector<QueueImage> queues;     // by id
    std::vector<RetiredTable> retired;  // oldest first
};

// No cluster time ever reaches this, and its sum with span_ms_max does not overflow.
constexpr int64_t cluster_time_ms_max = int64_t{1} << 60;

// Each item of the encoding is [kind u8][size u32][size bytes]; only whole items are valid, but they may
// lie across chunks.
enum class ItemKind : uint8_t {
    group = 1,    // first
    session = 2,  // followed by its results
    result = 3,
    queue = 4,  // followed by its pages
    page = 5,
    retired = 6,  // followed by its pages
    end = 7,      // last; counts what went before
    floor = 8,    // under new sessions of a user; after the group
    // These two are written only once a queue has moved, which the cluster's level must allow.
    copies_dropped = 9,  // right after the group
    place = 10,          // right after its queue
    extra = 11,          // after the pages of its queue; it needs the level, too (extras_codec.h)
    level = 12,          // before any floor, session or queue; from lossless_level on
    sdk_calls = 13,      // some calls of one user; between sessions and queues, from lossless_level on
    late_deletes = 14,   // after its queue and place, unless the count is 0; from lossless_level on
    retention = 15,      // after those three, if retention was restarted; from evidence_level on
};
constexpr size_t item_bytes_max = 64 * 1024;
// An item of SDK calls ends with the call that brings it to this size, or with its user's last one.
constexpr size_t full_calls_item_bytes = item_bytes_max / 4;

std::unique_ptr<FrozenGroup> make_frozen(GroupImage image);
// Decodes a snapshot; corrupt if the chunks are not one whole encoding of a valid state.
Result<GroupImage> decode_image(const std::vector<Buffer>& chunks);

// These check that the queue's counts, masks and extras fit together. They return nullptr if they do, else what does
// not. O(messages).
const char* violated_in_table(const QueueData& data, ClusterTime now);
const char* violated_in_extras(const QueueData& data);

}  // namespace quern::queue
