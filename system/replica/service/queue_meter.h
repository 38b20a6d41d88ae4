// Tells which queues make up most of a group's work. It counts samples, so its time and memory do not grow with the
// number of queues. Pure; not replicated.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "system/base/ids.h"

namespace quern::replica {

class QueueMeter {
public:
    struct Share {
        QueueId queue;
        uint64_t per_mille = 0;
    };

    void add(QueueId queue, uint64_t work);
    // Lets all that was counted so far count half.
    void age();
    // Returns the queues with the largest shares, the largest first.
    std::vector<Share> busiest(size_t count_max) const;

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
