#include "system/replica/peers/leader_moves.h"

#include <algorithm>

namespace quern::replica {

Duration LeaderMoves::wait_after(size_t moves) const {
    return (ping_patience_ + ping_interval_) * (int64_t{1} << std::min(moves, tuning_.leader_move_doublings_max));
}

size_t LeaderMoves::moves_remembered(GroupId group, Instant now) const {
    const auto moved = moved_.find(group);
    if (moved == moved_.end()) return 0;
    const auto waits = static_cast<int64_t>(tuning_.leader_moves_forgotten_after);
    return now - moved->second.last > wait_after(moved->second.times) * waits ? 0 : moved->second.times;
}

Duration LeaderMoves::backoff(GroupId group, Instant now) const { return wait_after(moves_remembered(group, now)); }

// The peers notice within three pings that a node is gone, and what they report is at most one ping old. If a link
// comes and goes, a node is the better leader only now and then; that does not count as "for a while".
bool LeaderMoves::track_better_leader(GroupId group, NodeId better, Instant now) {
    Better& known = better_[group];
    if (known.node != better || now - known.last > ping_patience_) known = {better, now, now};
    known.last = now;
    return now - known.first > backoff(group, now);
}

void LeaderMoves::record(GroupId group, Instant now) {
    const size_t before = moves_remembered(group, now);
    Moved& moved = moved_[group];
    if (before > 0 && now - moved.last <= ping_patience_) return;  // this move is still under way
    moved = {before + 1, now};
}

bool LeaderMoves::moved_lately(GroupId group, Instant now) const {
    const auto moved = moved_.find(group);
    return moved != moved_.end() && now - moved->second.last <= backoff(group, now);
}

}  // namespace quern::replica
