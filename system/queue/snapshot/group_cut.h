// The messages of a group as they were at the cut of a backup, to be read in pages, in any order and as often as needed.
// It shares its memory with the live state until that changes.
#pragma once

#include "system/queue/snapshot/backup_page.h"
#include "system/queue/snapshot/group_image.h"

namespace quern::queue {

class GroupCut {
public:
    // `image` is the state after the last entry that is not later than `at`.
    GroupCut(GroupImage image, ClusterTime at) : image_(std::move(image)), at_(at) {}

    struct Page {
        std::vector<SavedMessage> messages;  // without their contents
        std::vector<BodyRef> bodies;         // where those are
        MessageId next;                      // where the next page begins; queue 0: this is the last one
    };
    // Returns the messages from `from` on, also those of closed copies. Pages end at round ids, so messages that have not
    // changed since the last backup make the same page again. A page may be empty.
    Page page(MessageId from) const;
    // Returns the last message that `target` had taken in of this batch of `source`; 0 if it knew of no such batch.
    // The source of a topic's batch is its subscription.
    MessageSeq arrived(QueueId target, QueueId source, uint64_t batch) const;
    LogIndex index() const { return image_.index; }
    const GroupImage& image() const { return image_; }

private:
    GroupImage image_;
    ClusterTime at_;
};

}  // namespace quern::queue
