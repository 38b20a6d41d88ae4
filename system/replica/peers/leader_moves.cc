#include "system/replica/peers/leader_moves.h"

#include <algorithm>

namespace quern::replica {

Duration LeaderMoves::backoff(GroupId group) const {
    const auto moved = moved_.find(group);
    const size_t times = moved == moved_.end() ? 0 : std::min(moved->second.times, tuning_.leader_move_doublings_max);
    return (ping_patience_ + ping_interval_) * (int64_t{1} << times);
}

// The peers notice within three pings that a node is gone, and what they report is at most one ping old. If a link
// comes and goes, a node is the better leader only now and then; that does not count as "for a while".
bool LeaderMoves::track_better_leader(GroupId group, NodeId better, Instant now) {
    Better& known = better_[group];
    if (known.node != better || now - known.last > ping_patience_) known = {better, now, now};
    known.last = now;
    return now - known.first > backoff(group);
}

void LeaderMoves::record(GroupId group, Instant now) {
    const auto forgotten_after = static_cast<int64_t>(tuning_.leader_moves_forgotten_after);
    const Duration before = backoff(group);
    Moved& moved = moved_[group];
    if (moved.times > 0 && now - moved.last <= ping_patience_) return;  // this move is still under way
    if (moved.times > 0 && now - moved.last > before * forgotten_after) moved.times = 0;
    ++moved.times;
    moved.last = now;
}

bool LeaderMoves::moved_lately(GroupId group, Instant now) const {
    const auto moved = moved_.find(group);
    return moved != moved_.end() && now - moved->second.last <= backoff(group);
}

}  // namespace quern::replica
