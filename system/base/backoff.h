// How long to wait between attempts that fail: `least` before the second one, then twice as long each time, `most` in
// the end. To each pause a drawn part of up to `spread_per_cent` is added, so that many who failed together do not come
// back together.
#pragma once

#include <algorithm>
#include <utility>

#include "system/base/prng.h"
#include "system/base/time.h"

namespace quern {

class Backoff {
public:
    constexpr Backoff(Duration least, Duration most, int64_t spread_per_cent)
        : least_(least), most_(most), step_(least), spread_per_cent_(spread_per_cent) {}

    // Returns the pause before the next attempt. `random` has 64 random bits.
    constexpr Duration next(uint64_t random) {
        return spread(std::exchange(step_, std::min(most_, step_ * 2)), random);
    }
    // Starts again with the shortest pause; called when an attempt has succeeded.
    constexpr void reset() { step_ = least_; }
    // Returns `step` with its drawn part added.
    constexpr Duration spread(Duration step, uint64_t random) const {
        const auto most = static_cast<uint64_t>(step.ns / 100 * spread_per_cent_);
        return Duration::nanoseconds(step.ns + static_cast<int64_t>(bounded(random, most + 1)));
    }

private:
    Duration least_;
    Duration most_;
    Duration step_;
    int64_t spread_per_cent_;
};

}  // namespace quern
