// Remembers on which queue a request with a token took effect. The judges of all groups share this, since no group
// knows the tokens of another.
#pragma once

#include <functional>

#include "harness/model/token_map.h"
#include "system/base/ids.h"
#include "system/base/state_bounds.h"
#include "system/base/time.h"

namespace quern::harness {

struct Effects {
    struct Effect {
        QueueId queue;
        ClusterTime time;  // of the entry
    };
    TokenMap<Effect> by_token;
    GroupBounds bounds;
    // Returns when the catalogue created a queue; 0 if nobody knows.
    std::function<ClusterTime(QueueId)> created = [](QueueId) { return ClusterTime{}; };
};

}  // namespace quern::harness
