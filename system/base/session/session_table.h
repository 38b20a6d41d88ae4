// Remembers what was answered to which client token, so that a command that comes twice takes effect once and gets its
// first reply (Q10; thesis 6.3). Part of the replicated state of every group: all of it follows from log entries alone,
// and is the same after a restore.
//
// A session belongs to its user, and a reply to the command that it was given to, for which a
// fingerprint stands: another command with the same token is refused. Per session there is a window
// of results by token number. A result is forgotten when the client says that it will not ask again
// (acked_below), when `results_max` newer ones came, or with its session: when that was idle for
// SessionBounds::idle_ms_max, or when the table is full. Users share the table (shares.h): who
// holds most of it loses the session that he has not used for longest.
//
// A token whose result may have been forgotten is never applied. Below the window of its session it
// is `forgotten`. When a whole session is forgotten, the latest `expires` of its tokens becomes a
// floor: a token of an unknown session that expires at or before the floor may be a late duplicate.
// The floor is its user's alone until time has passed it; from then on it says nothing new about
// anybody's tokens, and is kept for all users at once. No token counts for longer than
// limits::request_horizon_ms_max. Tokens that never expire raise no floor; a client that wants the
// guarantee stamps them.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "system/base/bucket_map.h"
#include "system/base/error.h"
#include "system/base/session/session_image.h"
#include "system/base/session/token.h"
#include "system/base/shares.h"

namespace quern {

class SessionTable {
public:
    enum class TokenState : uint8_t {
        fresh,         // not applied before; go on, then call remember()
        repeated,      // `reply` holds the first result
        reused,        // another command had this token
        forgotten,     // may have been applied before
        late,          // certainly not applied before, and past its expiry
        acknowledged,  // the token acknowledges itself, which no correct client does
    };
    struct Check {
        TokenState state = TokenState::fresh;
        const std::string* reply = nullptr;  // valid until the next call
    };

    explicit SessionTable(const SessionBounds& bounds = {});
    // Restores a table from an image that is valid().
    explicit SessionTable(SessionImage image, const SessionBounds& bounds = {});
    SessionTable(SessionTable&&) noexcept = default;  // places are linked by address, which moves keep
    SessionTable& operator=(SessionTable&&) noexcept = default;

    // Looks the token up, and forgets the results that it acknowledges. `fingerprint` is that of the token's command.
    Check check(UserId user, const Token& token, uint64_t fingerprint, ClusterTime now);
    // Returns the error to answer with for every state but `fresh` and `repeated`.
    static Error refusal(TokenState state, const Token& token, ClusterTime now);
    // True if the token's result is still remembered.
    bool remembers(UserId user, const Token& token) const { return fingerprint_of(user, token).has_value(); }
    // Returns the fingerprint that is remembered with the result; nothing if there is none.
    std::optional<uint64_t> fingerprint_of(UserId user, const Token& token) const;
    // Stores the reply to a command whose token was `fresh`.
    void remember(UserId user, const Token& token, uint64_t fingerprint, ClusterTime now, std::string reply);
    // Forgets sessions that were idle too long, and merges users' floors that time has passed into the common one: of
    // each at most SessionBounds::expired_per_entry_max.
    void expire(ClusterTime now);

    // Takes over what another group remembers, since a queue comes from there. No token that the other group may have
    // applied to that queue counts as fresh or late afterwards. `arrived` is valid() at `now`.
    void join(const SessionImage& arrived, ClusterTime now);

    size_t size() const { return places_.size(); }
    uint64_t results_bytes() const { return bytes_held_.total(); }
    uint64_t memory_bytes() const;
    SessionImage image() const;
    bool consistent(ClusterTime now) const;

private:
    struct Key {
        SessionId session;
        UserId user;
        auto operator<=>(const Key&) const = default;
    };
    struct Fold {
        uint64_t operator()(const Key& key) const { return key.session.value ^ key.user.value << 32; }
    };
    struct User;
    // Each session stands in two lists, from least to most recently used: that of all sessions, and that of its user's.
    enum Line : uint8_t { of_all, of_user };
    struct Place {
        Shared<SessionData> data;
        User* user = nullptr;
        Place* older[2] = {};
        Place* newer[2] = {};
    };
    struct Ends {
        Place* oldest = nullptr;
        Place* newest = nullptr;
    };
    // Kept while there is a session or a floor.
    struct User {
        Ends sessions;
        ClusterTime floor{0};
    };

    static Key key_of(UserId user, const Token& token);
    static void append(Ends& ends, Line line, Place& place);
    static void remove(Ends& ends, Line line, Place& place);
    Place& insert(Shared<SessionData> data);
    Place& find_or_begin(const Key& key);
    void use(Place& place, ClusterTime now);
    ClusterTime floor_under(UserId user) const;
    void raise_floor(UserId id, User& user, ClusterTime floor, ClusterTime now);
    void end(Place& place, ClusterTime now);
    void prefetch_next() const;
    void drop_first(SessionData& session);
    void keep_bounds(Place& current, ClusterTime now);
    void join(const SessionData& arrived, ClusterTime now);
    bool has_idle(ClusterTime now) const;
    void end_idle(ClusterTime now);
    void merge_floors(ClusterTime now);

    SessionBounds bounds_;
    BucketMap<Key, Place, Fold> places_;
    std::map<UserId, User> users_;
    Ends all_;
    Shares<UserId> sessions_held_;
    Shares<UserId> bytes_held_;
    ClusterTime floor_{0};
    std::set<std::pair<ClusterTime, UserId>> floors_;  // those of single users, by time
};

}  // namespace quern
