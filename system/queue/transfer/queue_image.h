// The image in which a queue goes from one group to another: [state_bytes u32][state][contents]. The state is the
// snapshot of a group that has this queue alone, so whatever survives a snapshot survives a move. It has all sessions of
// the old group, with the replies of this queue, and the SDK calls to this queue. The contents are those of the live
// messages, oldest first.
//
// A pre-copy has the same form. It takes the contents to the new group while the queue is still open, and its state only
// says to which messages they belong. The image then leaves out the contents of these, the oldest messages.
#pragma once

#include <vector>

#include "system/base/body_ref.h"
#include "system/base/buffer.h"
#include "system/base/ids.h"

namespace quern::queue {

struct QueueImageParts {
    Buffer head;                     // all that stands before the contents
    std::vector<BodyRef> bodies;     // where the old group has the contents
    bool unused = false;             // the queue is empty, and no request that was applied to it can be retried
    MessageSeq precopy_end{};        // a pre-copy has all live messages before this one; 0: it is an image
    std::vector<uint64_t> totals{};  // of a queue that is unused; see counter_table.h
};

}  // namespace quern::queue
