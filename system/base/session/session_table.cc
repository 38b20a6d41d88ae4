#include "system/base/session/session_table.h"

#include <algorithm>

#include "system/base/planted/planted_bug.h"

namespace quern {

namespace {

// Users whose replies take less than this count as holding the same.
constexpr uint64_t share_unit_bytes = 4096;

StoredResults::Iterator position(const SessionData& session, uint64_t seq) {
    const auto& results = session.results;
    if (results.empty() || results.back().seq < seq) return results.end();
    return std::lower_bound(results.begin(), results.end(), seq,
                            [](const StoredResult& r, uint64_t s) { return r.seq < s; });
}

Shared<SessionData> make_session(SessionId id, UserId user, ClusterTime floor) {
    auto* data = new SessionData;
    data->id = id;
    data->user = user;
    data->floor = floor;
    return Shared<SessionData>(data);
}

}  // namespace

SessionTable::SessionTable(const SessionBounds& bounds)
    : bounds_(bounds), sessions_held_(bounds.sessions_max, 1), bytes_held_(bounds.bytes_max, share_unit_bytes) {}

SessionTable::SessionTable(SessionImage image, const SessionBounds& bounds) : SessionTable(bounds) {
    floor_ = image.floor;
    for (const auto& [user, floor] : image.floors) {
        users_[user].floor = floor;
        floors_.emplace(floor, user);
    }
    for (Shared<SessionData>& data : image.sessions) {
        bytes_held_.add(data->user, data->bytes());
        insert(std::move(data));
    }
}

// --- lines

void SessionTable::append(Ends& ends, Line line, Place& place) {
    place.older[line] = ends.newest;
    place.newer[line] = nullptr;
    (ends.newest != nullptr ? ends.newest->newer[line] : ends.oldest) = &place;
    ends.newest = &place;
}

void SessionTable::remove(Ends& ends, Line line, Place& place) {
    (place.older[line] != nullptr ? place.older[line]->newer[line] : ends.oldest) = place.newer[line];
    (place.newer[line] != nullptr ? place.newer[line]->older[line] : ends.newest) = place.older[line];
}

SessionTable::Place& SessionTable::insert(Shared<SessionData> data) {
    const UserId user = data->user;
    Place& place = places_.add({data->id, user});
    place.data = std::move(data);
    place.user = &users_[user];
    append(all_, of_all, place);
    append(place.user->sessions, of_user, place);
    sessions_held_.add(user, 1);
    return place;
}

SessionTable::Place& SessionTable::find_or_begin(const Key& key) {
    Place* const found = places_.find(key);
    return found != nullptr ? *found : insert(make_session(key.session, key.user, floor_under(key.user)));
}

void SessionTable::use(Place& place, ClusterTime now) {
    place.data.edit().last_used = now;
    if (all_.newest == &place) return;
    remove(all_, of_all, place);
    append(all_, of_all, place);
    remove(place.user->sessions, of_user, place);
    append(place.user->sessions, of_user, place);
}

// --- forgetting

ClusterTime SessionTable::floor_under(UserId user) const {
    const auto found = users_.find(user);
    return found == users_.end() ? floor_ : std::max(floor_, found->second.floor);
}

void SessionTable::raise_floor(UserId id, User& user, ClusterTime floor, ClusterTime now) {
    if (floor < now || PLANTED(floor_for_everybody)) {
        floor_ = std::max(floor_, floor);
    } else if (floor > user.floor) {
        floors_.erase({user.floor, id});
        user.floor = floor;
        floors_.emplace(floor, id);
    }
}

void SessionTable::drop_first(SessionData& session) {
    session.low = std::max(session.low, session.results.front().seq + 1);
    bytes_held_.remove(session.user, session.results.front().bytes());
    session.results.pop_front();
}

void SessionTable::end(Place& place, ClusterTime now) {
    const Key key{place.data->id, place.data->user};
    User& user = *place.user;
    raise_floor(key.user, user, place.data->expires_max, now);
    if (const uint64_t bytes = place.data->bytes(); bytes > 0) bytes_held_.remove(key.user, bytes);
    sessions_held_.remove(key.user, 1);
    remove(all_, of_all, place);
    remove(user.sessions, of_user, place);
    places_.erase(key);
    if (user.sessions.oldest == nullptr && user.floor == ClusterTime{}) users_.erase(key.user);
}

// In a full table each new session ends the oldest, which has long left the processor's cache. So the next three are
// loaded ahead, each one pointer deeper than the one behind it.
void SessionTable::prefetch_next() const {
    const Place* first = all_.oldest;
    const Place* second = first != nullptr ? first->newer[of_all] : nullptr;
    if (second == nullptr) return;
    places_.prefetch({first->data->id, first->data->user});
    __builtin_prefetch(std::to_address(first->data->results.begin()));
    __builtin_prefetch(&second->data->id);
    __builtin_prefetch(&second->data->results);
    __builtin_prefetch(second->newer[of_all]);
}

// Forgets sessions and replies until all bounds hold. The user who holds most gives way. If no user has more than one
// session, the least recently used session of all goes.
void SessionTable::keep_bounds(Place& current, ClusterTime now) {
    while (current.data->results.size() > bounds_.results_max) drop_first(current.data.edit());
    while (places_.size() > bounds_.sessions_max) {
        const UserId most = *sessions_held_.heaviest();
        const Ends& ends = sessions_held_.held(most) > 1 ? users_.at(most).sessions : all_;
        end(*ends.oldest, now);
        prefetch_next();
    }
    while (bytes_held_.total() > bounds_.bytes_max) {
        Place& oldest = *users_.at(*bytes_held_.heaviest()).sessions.oldest;
        if (&oldest != &current) {
            end(oldest, now);
        } else {
            drop_first(current.data.edit());
        }
    }
}

void SessionTable::expire(ClusterTime now) {
    const size_t before = places_.size();
    end_idle(now);
    QUERN_ASSERT(places_.size() < before || !has_idle(now));
    merge_floors(now);
}

bool SessionTable::has_idle(ClusterTime now) const {
    return all_.oldest != nullptr && all_.oldest->data->last_used.ms <= now.ms - bounds_.idle_ms_max;
}

void SessionTable::end_idle(ClusterTime now) {
    for (size_t i = 0; i < bounds_.expired_per_entry_max && has_idle(now); ++i) end(*all_.oldest, now);
}

void SessionTable::merge_floors(ClusterTime now) {
    for (size_t i = 0; i < bounds_.expired_per_entry_max && !floors_.empty() && floors_.begin()->first < now; ++i) {
        const auto [floor, id] = *floors_.begin();
        floors_.erase(floors_.begin());
        floor_ = std::max(floor_, floor);
        const auto user = users_.find(id);
        user->second.floor = ClusterTime{};
        if (user->second.sessions.oldest == nullptr) users_.erase(user);
    }
}

// --- tokens

SessionTable::Key SessionTable::key_of(UserId user, const Token& token) {
    return {PLANTED(dedup_by_number_alone) ? SessionId{1} : token.session, user};
}

SessionTable::Check SessionTable::check(UserId user, const Token& token, uint64_t fingerprint, ClusterTime now) {
    if (token.acked_below > token.seq && !PLANTED(sessions_without_bound)) {
        return {TokenState::acknowledged, nullptr};
    }
    Place* const found = places_.find(key_of(PLANTED(reply_for_any_user) ? UserId{1} : user, token));
    if (found == nullptr) {
        if (token.expires <= floor_under(user)) return {TokenState::forgotten, nullptr};
        return {now > token.expires ? TokenState::late : TokenState::fresh, nullptr};
    }
    Place& place = *found;
    if (token.acked_below > place.data->low) {
        SessionData& session = place.data.edit();
        while (!session.results.empty() && session.results.front().seq < token.acked_below) {
            drop_first(session);
        }
        session.low = token.acked_below;
    }
    if (token.seq < place.data->low) {
        return {PLANTED(late_duplicate_applied) ? TokenState::fresh : TokenState::forgotten, nullptr};
    }
    const auto result = position(*place.data, token.seq);
    if (result == place.data->results.end() || result->seq != token.seq) {
        if (token.expires <= place.data->floor) return {TokenState::forgotten, nullptr};
        return {now > token.expires && !PLANTED(token_expiry_ignored) ? TokenState::late : TokenState::fresh, nullptr};
    }
    const bool same = result->fingerprint == fingerprint || result->fingerprint == 0;
    if (!same && !PLANTED(reply_for_any_command) && !PLANTED(reply_of_any_queue)) return {TokenState::reused, nullptr};
    use(place, now);
    return {TokenState::repeated, &position(*place.data, token.seq)->reply};
}

Error SessionTable::refusal(TokenState state, const Token& token, ClusterTime now) {
    switch (state) {
        case TokenState::reused:
            // By one that was applied: perhaps this one, to a queue of the same name that is gone.
            return Error(ErrorCode::invalid_argument, "the token was used for another request")
                .with_outcome(Outcome::unknown);
        case TokenState::forgotten:
            return Error(ErrorCode::session_expired, "the result of this request is no longer known");
        case TokenState::late:
            return Error(ErrorCode::deadline_exceeded, "the request came after its expiry", token.expires.ms, now.ms);
        case TokenState::acknowledged:
            return Error(ErrorCode::invalid_argument, "the token says that its own answer was received")
                .with_outcome(Outcome::unknown);
        case TokenState::fresh:
        case TokenState::repeated: break;
    }
    QUERN_UNREACHABLE();
}

std::optional<uint64_t> SessionTable::fingerprint_of(UserId user, const Token& token) const {
    const Place* place = places_.find(key_of(PLANTED(reply_for_any_user) ? UserId{1} : user, token));
    if (place == nullptr) return std::nullopt;
    const auto found = position(*place->data, token.seq);
    if (found == place->data->results.end() || found->seq != token.seq) return std::nullopt;
    return found->fingerprint;
}

void SessionTable::remember(UserId user, const Token& token, uint64_t fingerprint, ClusterTime now, std::string reply) {
    const Key key = key_of(user, token);
    Place& place = find_or_begin(key);
    use(place, now);
    SessionData& session = place.data.edit();
    session.low = std::max(session.low, token.acked_below);
    if (token.expires != ClusterTime::never()) {
        session.expires_max = std::max(session.expires_max, within_horizon(token.expires, now));
    }
    if (token.seq < session.low) return;  // only a planted bug has it applied
    StoredResult result{token.seq, fingerprint, std::move(reply)};
    bytes_held_.add(key.user, result.bytes());
    session.results.insert(position(session, token.seq), std::move(result));
    keep_bounds(place, now);
}

// --- sessions of another group

void SessionTable::join(const SessionImage& arrived, ClusterTime now) {
    const auto floor_there = [&arrived](UserId user) {
        const auto found = arrived.floors.find(user);
        return found == arrived.floors.end() ? arrived.floor : std::max(arrived.floor, found->second);
    };
    std::set<Key> known_there;
    for (const Shared<SessionData>& session : arrived.sessions) {
        known_there.insert({session->id, session->user});
        join(*session, now);
    }
    // The other group may have forgotten any session that it does not name.
    for (Place* place = all_.oldest; place != nullptr; place = place->newer[of_all]) {
        const Key key{place->data->id, place->data->user};
        const ClusterTime floor = floor_there(key.user);
        if (floor > place->data->floor && !known_there.contains(key)) place->data.edit().floor = floor;
    }
    floor_ = std::max(floor_, arrived.floor);
    for (const auto& [user, floor] : arrived.floors) {
        if (floor < now) {
            floor_ = std::max(floor_, floor);
        } else {
            raise_floor(user, users_[user], floor, now);
        }
    }
}

// Where both groups have a reply to one token, the one that is here stays.
void SessionTable::join(const SessionData& arrived, ClusterTime now) {
    Place& place = find_or_begin({arrived.id, arrived.user});
    use(place, now);
    SessionData& session = place.data.edit();
    while (!session.results.empty() && session.results.front().seq < arrived.low) drop_first(session);
    session.low = std::max(session.low, arrived.low);
    session.floor = std::max(session.floor, arrived.floor);
    session.expires_max = std::max(session.expires_max, arrived.expires_max);
    for (const StoredResult& result : arrived.results) {
        const auto at = position(session, result.seq);
        if (result.seq < session.low || (at != session.results.end() && at->seq == result.seq)) continue;
        bytes_held_.add(session.user, result.bytes());
        session.results.insert(at, result);
    }
    keep_bounds(place, now);
}

// --- the whole

uint64_t SessionTable::memory_bytes() const {
    return results_bytes() + places_.size() * (sizeof(SessionData) + sizeof(Place) + 64);
}

SessionImage SessionTable::image() const {
    SessionImage image;
    image.floor = floor_;
    for (const auto& [floor, user] : floors_) image.floors.emplace(user, floor);
    image.sessions.reserve(places_.size());
    for (const Place* p = all_.oldest; p != nullptr; p = p->newer[of_all]) image.sessions.push_back(p->data);
    return image;
}

bool SessionTable::consistent(ClusterTime now) const {
    const SessionImage whole = image();
    if (!whole.valid(now, bounds_) || whole.sessions.size() != places_.size()) return false;
    std::map<UserId, std::pair<uint64_t, uint64_t>> held;  // sessions, bytes
    for (const Shared<SessionData>& session : whole.sessions) {
        ++held[session->user].first;
        held[session->user].second += session->bytes();
    }
    for (const auto& [id, user] : users_) {
        uint64_t sessions = 0;
        for (const Place* p = user.sessions.oldest; p != nullptr; p = p->newer[of_user]) ++sessions;
        if (sessions != held[id].first || sessions != sessions_held_.held(id)) return false;
        if (bytes_held_.held(id) != held[id].second) return false;
        if (sessions == 0 && user.floor == ClusterTime{}) return false;
        if (user.floor != ClusterTime{} && !floors_.contains({user.floor, id})) return false;
    }
    return held.size() <= users_.size() && whole.floors.size() == floors_.size();
}

}  // namespace quern
