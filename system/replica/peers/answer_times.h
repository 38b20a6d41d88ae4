// Estimates how long a peer's answer takes at worst, from the latest ones. It tells a slow peer, for which it pays to
// wait longer, from one that stood still now and then.
#pragma once

#include <array>
#include <cstddef>
#include <optional>

#include "system/base/time.h"

namespace quern::replica {

class AnswerTimes {
public:
    // Nobody waits longer than `patience_max` for the peer.
    AnswerTimes(Duration ping_interval, Duration patience_max)
        : ping_interval_(ping_interval), patience_max_(patience_max) {}

    // Pings that were under way together, or left within half a ping interval, count as one, the slowest. So a standstill
    // counts once, and extra pings do not push out what was learnt.
    void add(Duration took, Instant now);
    void clear() { *this = AnswerTimes(ping_interval_, patience_max_); }
    // Returns the shortest answer time, which is close to the network's round trip; zero if there is none.
    Duration shortest() const { return shortest_.value_or(Duration::zero()); }
    // Returns the fourth longest of the latest 32 answer times; zero if there are fewer than four. Late answers in a
    // row mean that the peer is slow; each counts for at most as much as its slower neighbour. A late one between two
    // prompt ones means that a machine stood still. It counts as an eighth of `patience_max` at most, and not at all if
    // no patience would have covered it.
    Duration usual_worst() const;

private:
    static constexpr size_t left_out = 3;
    Duration ping_interval_;
    Duration patience_max_;
    std::array<Duration, 32> latest_{};  // newest first
    Instant newest_until_;               // pings that left before this belong to the newest
    std::optional<Duration> shortest_;
};

}  // namespace quern::replica
