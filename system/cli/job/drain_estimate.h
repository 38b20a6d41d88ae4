// Says how much a node that drains still holds, and how long that may take. Groups leave as a whole, so the pace is
// known only after the first one, and the time changes only with the size. Pure.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "system/base/size_text.h"
#include "system/base/time.h"

namespace quern::cli {

class DrainEstimate {
public:
    void take(Instant now, uint32_t left_mib) {
        // The first reports may lack groups, and queues may grow.
        if (!began_ || left_mib > most_mib_) {
            if (!began_) began_ = now;
            most_mib_ = left_mib;
            seconds_ = 0;
        }
        if (std::exchange(left_mib_, left_mib) == left_mib || left_mib == most_mib_) return;
        seconds_ = (now - *began_).to_milliseconds() / 1000 * left_mib / (most_mib_ - left_mib);
    }
    // Returns ", 61 GiB left, about 7 min", or as much of it as is known and worth telling.
    std::string text() const {
        if (left_mib_ == 0) return {};
        const std::string size = fmt::format(", {} left", size_text(uint64_t{left_mib_} << 20));
        return seconds_ < 30 ? size : fmt::format("{}, about {} min", size, (seconds_ + 30) / 60);
    }

private:
    std::optional<Instant> began_;
    uint32_t most_mib_ = 0;
    uint32_t left_mib_ = 0;
    int64_t seconds_ = 0;
};

}  // namespace quern::cli
