// The recent past of three numbers, for charts: five minutes by the second, and an hour by ten seconds. It takes at most
// 11 KiB. Pure.
#pragma once

#include <array>
#include <deque>

#include "system/metadata/observation.h"

namespace quern::replica {

class Pulse {
public:
    // A counter may wrap around, but must not grow by 2^32 between two samples.
    using Values = std::array<uint32_t, 3>;
    struct Chart {
        metadata::Span span;
        ClusterTime until;
        size_t points = 0;
    };

    // Ignores a time that is not about a second after the last one.
    void add(ClusterTime time, const Values& values);
    // Returns the growth of a counter in the last few seconds, in a second.
    int64_t rate(size_t column) const;
    // Returns its growth in each point's time, in thousandths a second.
    std::vector<int64_t> rates(size_t column, const Chart& chart) const;
    // Returns the value at the end of each point's time; 0 before the first sample.
    std::vector<int64_t> levels(size_t column, const Chart& chart) const;

private:
    struct Sample {
        uint32_t ms = 0;  // the low bits of the time
        Values values{};
    };
    std::vector<int64_t> at_edges(size_t column, const Chart& chart, bool is_counter) const;

    std::deque<Sample> fine_;
    std::deque<Sample> coarse_;
};

}  // namespace quern::replica
