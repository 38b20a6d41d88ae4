// Makes client tokens: keeps sessions, their numbers, and which of these are under way.
//
// A group remembers the last limits::session_inflight_max results of a session. A call that takes long must not be
// pushed out by later ones. So a session gives no new numbers once those under way span half of that, and the next
// session takes over. A session ends with its last call.
#pragma once

#include <map>
#include <set>

#include "system/base/limits.h"
#include "system/base/session/token.h"
#include "system/io/entropy.h"

namespace quern::client {

class Tokens {
public:
    explicit Tokens(Entropy& entropy) : entropy_(entropy) {}

    // Returns a token with a new number of the current session. It is under way until end().
    Token begin(ClusterTime expires);
    // Notes that the token's call has ended and will not be sent again.
    void end(const Token& token);
    // Takes no new numbers from this token's session any more.
    void retire(const Token& token);
    // Notes that a group may have forgotten a session of this user. It refuses tokens of new sessions that expire no
    // later than the forgotten ones, which may be those of long polls.
    void forgotten(Instant now) { outlast_until_ = now + Duration::milliseconds(limits::request_horizon_ms_max); }
    // True if a new token should therefore expire as late as any can.
    bool must_outlast(Instant now) const { return now < outlast_until_; }

private:
    struct Session {
        uint64_t next_seq = 1;
        std::set<uint64_t> under_way;
    };
    uint64_t low(const Session& session) const;

    Entropy& entropy_;
    std::map<SessionId, Session> sessions_;
    SessionId current_;  // 0: none
    Instant outlast_until_;
};

}  // namespace quern::client
