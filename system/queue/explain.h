// The findings of `explain` that a client may have to work out itself.
#pragma once

#include "system/queue/types.h"

namespace quern::queue {

// Turns the findings of a queue's first partition into those of the queue, given the sums over all partitions.
std::vector<Finding> with_counts_of_all(std::vector<Finding> findings, const Counters& counters,
                                        const Transfers& transfers);

}  // namespace quern::queue
