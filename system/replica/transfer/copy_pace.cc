#include "system/replica/transfer/copy_pace.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"

namespace quern::replica {

void CopyPace::chunk_done(const Chunk& chunk, Callback<void()> next) {
    const Instant now = env_.clock.now();
    // A copy ends only if one attempt fits between two cuts of the log.
    const bool behind = chunk.is_repetition || group_.status().first > chunk.index.next();
    if (behind || !is_planned_move() || PLANTED(move_never_rests)) {
        began_ = now;
        return next();
    }
    if (chunk.others_in_flight) return;
    const Duration took = now - began_;
    began_ = now + std::min(took * static_cast<int64_t>(env_.tuning.rests_per_chunk), env_.tuning.chunk_rest_max);
    rest_.start(began_, std::move(next));
}

bool CopyPace::is_planned_move() const {
    if (group_.status().role != raft::Role::leader) return false;
    const raft::Configuration& members = group_.configuration();
    if (!raft::contains(members.learners, peer_)) return false;
    const auto is_sound = [](const raft::PeerStatus& peer) { return !peer.learner && peer.active && !peer.recovering; };
    const size_t sound = 1 + static_cast<size_t>(std::ranges::count_if(group_.peers(), is_sound));
    return sound == members.voters.size() || sound > members.voters.size() / 2 + 1;
}

}  // namespace quern::replica
