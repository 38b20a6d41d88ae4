// Decides how many chunks of a snapshot transfer may be in flight. Chunks share their connection with Raft's messages,
// which wait behind whatever is queued there. So the window follows the delay, as in FAST TCP (Wei et al., 2006): it
// holds what gets through in the shortest response time plus Tuning::chunk_queue_target, and at most doubles in a round
// trip. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>

#include "system/base/assert.h"
#include "system/base/time.h"
#include "system/base/tuning.h"

namespace quern::replica {

class ChunkWindow {
public:
    struct Flight {
        Instant left;
        size_t place = 0;  // how many were in flight then, with this one
    };
    // `tuning` must outlive this object.
    explicit ChunkWindow(const Tuning& tuning) : tuning_(tuning) {}

    // Sets how many chunks the receiver accepts at once. Until then it is one.
    void set_receivers_max(size_t chunks) { size_max_ = std::clamp<size_t>(chunks, 1, tuning_.chunks_at_once); }
    // True if more than one chunk may ever be in flight.
    bool is_pipelined() const { return size_max_ > 1; }
    bool has_room() const { return in_flight_ < std::min(size_, size_max_); }
    size_t in_flight() const { return in_flight_; }

    Flight left(Instant now) {
        QUERN_ASSERT(in_flight_ < size_max_);
        return {now, ++in_flight_};
    }
    void answered(const Flight& flight, Instant now) {
        QUERN_ASSERT(in_flight_ > 0);
        --in_flight_;
        const Duration took = std::max(now - flight.left, Duration{1});
        shortest_ = std::min(shortest_.value_or(took), took);
        const Duration allowed = (*shortest_ + tuning_.chunk_queue_target) * static_cast<int64_t>(flight.place);
        // Rounding up lets it grow however long the round trip is. With two, one is prepared while the other travels.
        size_ = std::clamp<size_t>(static_cast<size_t>(allowed.ns / took.ns) + 1, 2, 2 * flight.place);
    }

private:
    const Tuning& tuning_;
    size_t size_max_ = 1;
    size_t size_ = 1;
    size_t in_flight_ = 0;
    std::optional<Duration> shortest_;
};

}  // namespace quern::replica
