#include "system/replica/host/monitor/recent_count.h"

namespace quern::replica {

void RecentCount::add(Instant now, uint64_t count) {
    if (count == 0) return;
    std::erase_if(parts_, [&](const auto& part) { return now - part.first >= window_; });
    if (parts_.empty() || now - parts_.back().first >= window_ / 60) parts_.emplace_back(now, 0);
    parts_.back().second += count;
}

int64_t RecentCount::total(Instant now) const {
    uint64_t sum = 0;
    for (const auto& [begun, count] : parts_) sum += now - begun < window_ ? count : 0;
    return static_cast<int64_t>(sum);
}

}  // namespace quern::replica
