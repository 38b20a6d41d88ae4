#include "system/base/session/session_image.h"

#include <algorithm>
#include <set>

#include "system/base/planted/planted_bug.h"

namespace quern {

ClusterTime within_horizon(ClusterTime expires, ClusterTime now) {
    if (PLANTED(expiry_beyond_horizon)) return expires;
    return std::min(expires, now.plus_ms(limits::request_horizon_ms_max));
}

void StoredResults::pop_front() {
    std::string().swap(all_[dropped_++].reply);
    if (dropped_ < size()) return;
    all_.erase(all_.begin(), begin());
    dropped_ = 0;
    // Only results are counted for their user, so a session must not keep the room of a burst.
    if (all_.capacity() > 4 * all_.size() + 8) all_.shrink_to_fit();
}

uint64_t SessionData::bytes() const {
    uint64_t sum = 0;
    for (const StoredResult& result : results) sum += result.bytes();
    return sum;
}

bool SessionImage::valid(ClusterTime now, const SessionBounds& bounds) const {
    const ClusterTime latest = within_horizon(ClusterTime::never(), now);
    if (floor.ms < 0 || floor > latest || sessions.size() > bounds.sessions_max) return false;
    for (const auto& [user, until] : floors) {
        if (until.ms <= 0 || until > latest) return false;
    }
    std::set<std::pair<SessionId, UserId>> seen;
    ClusterTime before{0};
    uint64_t bytes = 0;
    for (const Shared<SessionData>& session : sessions) {
        if (!seen.emplace(session->id, session->user).second) return false;
        if (session->last_used < before || session->last_used > now) return false;
        if (session->expires_max.ms < 0 || session->expires_max > latest) return false;
        if (session->floor.ms < 0 || session->floor > latest) return false;
        if (session->results.size() > bounds.results_max) return false;
        before = session->last_used;
        uint64_t next = session->low;
        for (const StoredResult& result : session->results) {
            if (result.seq < next) return false;
            next = result.seq + 1;
        }
        bytes += session->bytes();
    }
    return bytes <= bounds.bytes_max;
}

void SessionImage::keep_bounds(ClusterTime now, const SessionBounds& bounds) {
    floor = within_horizon(floor, now);
    for (Shared<SessionData>& session : sessions) {
        const ClusterTime expires_max = within_horizon(session->expires_max, now);
        if (expires_max != session->expires_max) session.edit().expires_max = expires_max;
    }
    if (sessions.size() <= bounds.sessions_max) return;
    const auto kept = sessions.end() - static_cast<ptrdiff_t>(bounds.sessions_max);
    for (auto session = sessions.begin(); session != kept; ++session) {
        floor = std::max(floor, (*session)->expires_max);
    }
    sessions.erase(sessions.begin(), kept);
}

}  // namespace quern
