// Requests that this node passes on to another one, for a balancer or a node that does not reach it itself.
//
// All users share the room. Once it is taken, the user who holds most gives some back for the next request. So neither
// many long polls nor large messages of one user keep others from a leader that can only be reached through this node.
#pragma once

#include <map>
#include <set>
#include <utility>

#include "system/base/limits.h"
#include "system/base/open_work.h"
#include "system/base/shares.h"
#include "system/replica/peers/peer_links.h"
#include "system/wire/relay_messages.h"

namespace quern::replica {

class Relays {
public:
    using Done = Callback<void(Result<wire::Frame>)>;
    Relays(Env& env, PeerLinks& links, size_t bytes_max)
        : env_(env), links_(links), room_(bytes_max, limits::relay_bytes_min) {}

    // Passes a request on. `id` is the caller's number for it. `done` runs from the loop, once, unless cancelled. The
    // outcome of an error says whether the request may have been applied. `overloaded`: its user holds too much here.
    void begin(uint64_t id, wire::Relay relay, Done done);
    // Cancels a request. Does nothing if there is none of this number.
    void cancel(uint64_t id);

    void list_work(OpenWork& work) const {
        work.add("relayed requests", relayed_.size() + by_user_.size() + room_.total());
    }

private:
    struct Relayed {
        NodeId to;
        UserId user;
        wire::FrameKind kind = wire::FrameKind::forward;
        size_t bytes = 0;
        uint64_t number = 0;  // its number on the link
        Done done;
    };
    std::optional<Error> make_room(UserId user, size_t bytes);
    void displace_newest(UserId user);
    Relayed take(uint64_t id);
    bool withdraw(const Relayed& relayed);
    void check_invariants() const;
    void post(Done done, Error error);

    Env& env_;
    PeerLinks& links_;
    Shares<UserId> room_;
    std::map<uint64_t, Relayed> relayed_;
    std::set<std::pair<UserId, uint64_t>> by_user_;
    LifeGuard guard_;
};

}  // namespace quern::replica
