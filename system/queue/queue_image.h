// The image in which a queue goes from one group to another: [state_bytes u32][state][contents]. The state is the
// snapshot of a group that has this queue alone, so whatever survives a snapshot survives a move. It has all sessions of
// the old group, with the replies of this queue. The contents are those of the live messages, oldest first.
#pragma once

#include <vector>

#include "system/base/body_ref.h"
#include "system/base/buffer.h"

namespace quern::queue {

struct QueueImageParts {
    Buffer head;                  // all that stands before the contents
    std::vector<BodyRef> bodies;  // where the old group has the contents
    bool unused = false;          // the queue is empty, and no token that was applied to it can come again
};

}  // namespace quern::queue
