// Tells which queues make up most of a group's work. It counts samples, so its time and memory do not grow with the
// number of queues. Pure; not replicated.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "system/base/ids.h"
#include "system/base/prng.h"

namespace quern::replica {

class QueueMeter {
public:
    struct Share {
        QueueId queue;
        uint64_t per_mille = 0;
    };

    void add(QueueId queue, uint64_t work) {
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
    // Lets all that was counted so far count half.
    void age() {
        samples_ /= 2;
        std::erase_if(counts_, [](const auto& count) { return count.second < 2; });
        for (auto& [queue, count] : counts_) count /= 2;
    }
    // Returns the queues with the largest shares, the largest first.
    std::vector<Share> busiest(size_t count_max) const {
        std::vector<Share> shares;
        for (const auto& [queue, count] : counts_) {
            if (queue) shares.push_back({queue, count * 1000 / samples_});
        }
        std::ranges::stable_sort(shares, std::greater<>(), &Share::per_mille);
        shares.resize(std::min(shares.size(), count_max));
        return shares;
    }

private:
    // The gaps between samples vary, so that queues which take turns do not hide each other.
    static constexpr uint64_t gap_max = 128;
    static constexpr size_t queues_max = 256;

    uint64_t done_ = 0;
    uint64_t next_sample_ = gap_max;
    uint64_t samples_ = 0;
    std::map<QueueId, uint64_t> counts_;
};

}  // namespace quern::replica
