// Works out from a history when a receive was certain to find a message. A message counts only up to a receive that
// got it later, which proves that nothing had removed it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "harness/history/check_options.h"
#include "harness/history/history_index.h"

namespace quern::harness {

// A time in which one message could be delivered, unless its queue was paused or at its limit of leases.
struct ReadyTime {
    int64_t from_ns = 0;
    int64_t until_ns = 0;  // when `taker` was invoked; that may be before `from_ns`
    const Operation* taker = nullptr;
    bool after_lease = false;
    bool timed = false;  // it began when a lease or delay ended, which a disturbed leader may notice late
};

// Returns the times of each queue name, in no particular order.
std::map<std::string, std::vector<ReadyTime>> ready_times(const HistoryIndex& index, const CheckOptions& options);

}  // namespace quern::harness
