// Estimates how long an answer takes at worst, from the latest ones. The very longest are left out: a machine that
// stood still once or twice is not slower for that.
#pragma once

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "system/base/time.h"

namespace quern::replica {

class AnswerTimes {
public:
    void add(Duration took, Instant now) {
        // Answers that come together are late for the same reason, so they count as one.
        const Duration since = now - std::exchange(came_, now);
        const bool together = count_ > 0 && since < Duration::milliseconds(50);
        Duration& latest = latest_[(together ? count_ - 1 : count_++) % latest_.size()];
        latest = together ? std::max(latest, took) : took;
    }
    // Returns the fourth longest of the latest 32 answer times, or of as many as there are; zero if there are fewer
    // than four. Nobody waits longer than `patience_max` anyway, so a single answer that took longer does not count,
    // however often that happens: the machine stood still, and waiting longer for it would not have helped.
    Duration usual_worst(Duration patience_max) const {
        const auto too_late = [&](size_t i) { return latest_[i % latest_.size()] > patience_max; };
        std::array<Duration, 32> sorted = latest_;
        for (size_t i = 0; i < sorted.size(); ++i) {
            if (too_late(i) && !too_late(i + 1) && !too_late(i + sorted.size() - 1)) sorted[i] = Duration::zero();
        }
        std::nth_element(sorted.begin(), sorted.begin() + left_out, sorted.end(), std::greater<>());
        return sorted[left_out];
    }

private:
    static constexpr size_t left_out = 3;
    std::array<Duration, 32> latest_{};
    size_t count_ = 0;
    Instant came_;
};

}  // namespace quern::replica
