// The findings of `explain` that a client has to work out itself.
#pragma once

#include "system/queue/types.h"

namespace quern::queue {

// What the partitions of a queue have said.
struct PartitionFindings {
    std::vector<Finding> findings;
    Counters counters;  // sums
    Transfers transfers;
    uint64_t leased_messages_max = 0;  // of the whole queue
    std::vector<QueueId> leaderless;   // these said nothing
};
// Returns the findings of the whole queue, as a queue without partitions would give them.
std::vector<Finding> explain_partitions(const PartitionFindings& all);

}  // namespace quern::queue
