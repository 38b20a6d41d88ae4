// Tells for how long the copy of a group to one newcomer has stood still. Attempts that fail at the same place again
// and again count as standing still. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "system/base/ids.h"
#include "system/base/time.h"
#include "system/replica/transfer/copy_state.h"

namespace quern::replica {

class NewcomerProgress {
public:
    // Takes what the leader knows now. `match` is how much of the log the newcomer holds, and `commit` what it needs.
    void look(Instant now, LogIndex match, LogIndex commit, const CopyState& copy) {
        const Duration passed = now - std::exchange(looked_, now).value_or(now);
        // A further attempt sends only the bodies that are missing, but it may need fewer chunks.
        const bool got_bodies = std::exchange(bodies_, copy.bodies) != copy.bodies && copy.bodies > 0;
        if (match >= commit || match > match_ || copy.chunks > chunks_ || got_bodies) {
            stood_still_ = repeated_for_ = Duration::zero();
        } else if (copy.chunks > 0 && copy.chunks >= last_chunks_) {
            repeated_for_ = repeated_for_ + passed;
        } else {
            stood_still_ =
                stood_still_ + std::exchange(repeated_for_, {}) + (copy.waits_for_turn ? Duration{} : passed);
        }
        last_chunks_ = copy.chunks;
        match_ = std::max(match_, match);
        chunks_ = std::max(chunks_, copy.chunks);
    }
    Duration stood_still() const { return stood_still_; }

private:
    std::optional<Instant> looked_;
    Duration stood_still_;
    // An attempt may take long to come to where the one before failed. That counts only if it gets no further.
    Duration repeated_for_;
    LogIndex match_;
    uint64_t last_chunks_ = 0;
    uint64_t chunks_ = 0;  // the most of any attempt
    uint64_t bodies_ = 0;  // at the last look
};

}  // namespace quern::replica
