// Counts what has happened within a time, to a sixtieth of it.
#pragma once

#include <utility>
#include <vector>

#include "system/base/time.h"

namespace quern::replica {

class RecentCount {
public:
    explicit RecentCount(Duration window) : window_(window) {}
    void add(Instant now, uint64_t count);
    int64_t total(Instant now) const;

private:
    Duration window_;
    std::vector<std::pair<Instant, uint64_t>> parts_;
};

}  // namespace quern::replica
