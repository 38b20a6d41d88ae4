#include "system/replica/service/queue_meter.h"

#include <algorithm>

#include "system/base/prng.h"

namespace quern::replica {

void QueueMeter::add(QueueId queue, uint64_t work) {
    done_ += work;
    for (; next_sample_ <= done_; next_sample_ += 1 + mix64(next_sample_) % gap_max) {
        ++samples_;
        if (counts_.size() < queues_max || counts_.contains(queue)) {
            ++counts_[queue];
            continue;
        }
        // A queue that has become busy wears the least busy one down, and then gets its place.
        const auto least = std::ranges::min_element(counts_, {}, [](const auto& count) { return count.second; });
        if (--least->second == 0) counts_.erase(least);
    }
}

void QueueMeter::age() {
    samples_ /= 2;
    std::erase_if(counts_, [](const auto& count) { return count.second < 2; });
    for (auto& [queue, count] : counts_) count /= 2;
}

std::vector<QueueMeter::Share> QueueMeter::busiest(size_t count_max) const {
    std::vector<Share> shares;
    for (const auto& [queue, count] : counts_) {
        if (queue) shares.push_back({queue, count * 1000 / samples_});
    }
    std::ranges::stable_sort(shares, std::greater<>(), &Share::per_mille);
    shares.resize(std::min(shares.size(), count_max));
    return shares;
}

}  // namespace quern::replica
