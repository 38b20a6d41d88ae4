// Counts times in the buckets of a Prometheus histogram, from 0.25 ms to 30 s. It is small and coarse; histogram.h is
// large and fine.
#pragma once

#include <algorithm>
#include <array>
#include <numeric>

#include "system/base/time.h"

namespace quern {

struct TimeBuckets {
    static constexpr std::array<int64_t, 14> bounds_us = {250,     500,       1'000,     2'500,     5'000,
                                                          10'000,  25'000,    50'000,    100'000,   250'000,
                                                          500'000, 1'000'000, 5'000'000, 30'000'000};

    std::array<uint64_t, bounds_us.size() + 1> counts{};  // each up to its bound; the last has all longer times
    uint64_t sum_us = 0;

    void record(Duration time) {
        const int64_t us = std::max<int64_t>(time.ns / 1000, 0);
        size_t bucket = 0;
        while (bucket < bounds_us.size() && us > bounds_us[bucket]) ++bucket;
        ++counts[bucket];
        sum_us += static_cast<uint64_t>(us);
    }
    uint64_t count() const { return std::accumulate(counts.begin(), counts.end(), uint64_t{0}); }
    // Returns what was recorded after `earlier` was copied from this object.
    TimeBuckets since(const TimeBuckets& earlier) const {
        TimeBuckets rest = *this;
        for (size_t i = 0; i < counts.size(); ++i) rest.counts[i] -= earlier.counts[i];
        rest.sum_us -= earlier.sum_us;
        return rest;
    }
    // Estimates a quantile as Prometheus does, as if the times in a bucket were spread evenly. Returns 0 if there are none.
    int64_t quantile_us(uint64_t per_cent) const {
        uint64_t rank = count() * per_cent;  // in hundredths
        for (size_t i = 0; i < bounds_us.size() && rank > 0; rank -= counts[i++] * 100) {
            if (rank > counts[i] * 100) continue;
            const int64_t low = i == 0 ? 0 : bounds_us[i - 1];
            return low + (bounds_us[i] - low) * static_cast<int64_t>(rank * 10 / counts[i]) / 1000;
        }
        return rank == 0 ? 0 : bounds_us.back();
    }
};

}  // namespace quern
