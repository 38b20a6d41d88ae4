// Tells how fast a counter has grown lately, from a few samples of it. Pure; integers only.
#pragma once

#include <algorithm>
#include <vector>

#include "system/base/time.h"

namespace quern {

class RecentRate {
public:
    // Takes the counter's present value, and returns its growth in a second: over about `period`, or since the last
    // call if that was earlier. A counter that has gone back begins anew. Less than a second tells nothing, and gives 0.
    uint64_t take(Instant now, uint64_t total, Duration period) {
        constexpr int64_t samples_per_period = 6;
        if (!samples_.empty() && total < samples_.back().total) samples_.clear();
        while (samples_.size() > 1 && now - samples_[1].at >= period) samples_.erase(samples_.begin());
        if (samples_.empty() || (now - samples_.back().at) * samples_per_period >= period)
            samples_.push_back({now, total});
        const auto ms = static_cast<uint64_t>((now - samples_.front().at).to_milliseconds());
        return ms < 1000 ? 0 : (total - samples_.front().total) * 1000 / ms;
    }
    // Does the same for the time that a loop has worked. Returns the share of all time, in thousandths.
    uint32_t take_busy(Instant now, Duration busy, Duration period) {
        return static_cast<uint32_t>(
            std::min<uint64_t>(take(now, static_cast<uint64_t>(busy.to_milliseconds()), period), 1000));
    }

private:
    struct Sample {
        Instant at;
        uint64_t total = 0;
    };
    std::vector<Sample> samples_;
};

}  // namespace quern
