// Bounds the time that users' requests take in each turn of a node's loop, so that no turn is long whatever they ask
// for. While there is time, a request is served at once. Otherwise it waits for the next turns of the loop, which give
// each user the same share of the time: who asks for little waits only for a moment, however much others ask for.
//
// A request goes through a dozen turns of the loop, and in each of them it waits for the work of others. So while
// others are there, a user who had to wait in line rests after his turn, for as long as the turn took with all the work
// that followed from it. Then one user takes at most half of a node's time, and who asks for little mostly finds the
// node idle. Several users who were served in one turn divide its rest among them, so that little time is lost where
// many ask for much.
//
// Many short turns cost a few per cent more than a few long ones. So turns are longer while only one user is there.
//
// In the simulator a turn takes no time, so steps are counted as well.
#pragma once

#include <map>
#include <set>

#include "system/base/fair_queue.h"
#include "system/base/ids.h"
#include "system/base/recent_users.h"
#include "system/io/env.h"

namespace quern {

class UserTurns {
public:
    // `users` are those of the whole node; it outlives this object.
    UserTurns(Env& env, RecentUsers& users, size_t steps_each)
        : env_(env), users_(users), steps_each_(steps_each), rest_timer_(env.timers) {}

    // Counts one more step of this turn. Returns true if there is time for it, nobody waits, and this user does not
    // rest. Otherwise the request has to wait().
    bool step(UserId user);
    // Puts a request in line. When its turn comes, `go_on` runs from the loop, and may do `steps_each` steps. Returns a
    // number for leave(), never 0.
    uint64_t wait(UserId user, Callback<void()> go_on);
    // Charges time that a user took outside of his turns. He waits longer for the next one, while others are there.
    void spent(UserId user, Duration time);
    // Takes a request out of the line, so that its `go_on` does not run. Does nothing if it has run.
    void leave(UserId user, uint64_t number) { (void)line_.take(user, number); }

private:
    struct Turn {
        Duration time;
        size_t steps = 0;
    };
    struct Waiting {
        UserId user;
        Callback<void()> go_on;
    };
    void begin_turn();
    void next_turn();
    void begin_rests();
    // Returns the user whose turn is next; null if all who wait have to rest.
    const UserId* next() const {
        return line_.next([this](UserId user) { return !rests_.contains(user); });
    }

    Env& env_;
    RecentUsers& users_;
    const size_t steps_each_;
    FairQueue<UserId, Waiting> line_;  // counts nanoseconds instead of bytes
    Turn turn_;                        // the bounds of this turn
    size_t steps_ = 0;                 // done in this turn
    Instant begun_;                    // when it began
    bool next_posted_ = false;
    std::set<UserId> served_;  // users served from the line in this turn
    Instant served_at_;
    std::map<UserId, Instant> rests_;  // who rests, and until when
    OwnedTimer rest_timer_;
    LifeGuard guard_;
};

}  // namespace quern
