// A page of a backup: messages one after another, each with all that a new cluster needs of it. The same bytes come from
// a group's cut, lie in a backup's files, and stand in the log of the cluster that restores them
// (docs/formats/backup.md).
#pragma once

#include <optional>
#include <vector>

#include "system/queue/types.h"

namespace quern::queue {

constexpr size_t page_messages_max = limits::batch_entries_max;

// No queue's id has this bit. An id that has it stands for a run of `quern backup send`, or for a queue's name.
constexpr uint64_t stand_in_bit = uint64_t{1} << 63;

// A subscription that has yet to get a message of a topic.
struct SavedRecipient {
    SubscriptionId subscription{};
    bool raw = false;
    // These two are set if the message is in the batch that is on its way to this subscription's queue.
    QueueId target{};
    uint64_t batch = 0;
    bool operator==(const SavedRecipient&) const = default;
};
// What one recipient adds to a page, at most.
constexpr size_t saved_recipient_bytes = 32;

struct SavedMessage {
    MessageId id;
    ClusterTime sent{};
    ClusterTime due{};  // the end of its delay; 0: it has none
    uint32_t receive_count = 0;
    ClusterTime first_received{};
    QueueId source{};  // of which it is a dead letter
    // These two are set if the message is in a batch that is on its way to another queue. A `batch` without a `target`
    // only says that the message was leaving its queue.
    QueueId target{};
    uint64_t batch = 0;
    uint32_t body_bytes = 0;
    uint32_t label_bytes = 0;
    ByteSpan content{};
    // By id. Only a message of a topic has any, and it has none of the fields from `due` to `batch`.
    std::vector<SavedRecipient> recipients{};
};

void append_saved(const SavedMessage& message, std::string& page);
// The result refers to `page`. Returns nothing unless the ids rise, and each message is one that a queue or a topic
// may hold.
std::optional<std::vector<SavedMessage>> decode_page(ByteSpan page);

}  // namespace quern::queue
