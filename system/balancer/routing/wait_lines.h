// Holds calls that wait for news about a group or a queue. When the news come, the calls that wait then go on at once,
// some in each turn of the loop. The users take turns, so nobody waits for all calls of another.
#pragma once

#include <deque>
#include <map>

#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/io/env.h"

namespace quern::balancer {

template <typename Key>
class WaitLines {
public:
    explicit WaitLines(Env& env) : env_(env) {}

    // A call's place in the line. The first calls of all users come before their second ones, and so on.
    struct Place {
        uint64_t turn = 0;  // how many calls its user had waiting with it; 0: no place
        uint64_t number = 0;
        auto operator<=>(const Place&) const = default;
        explicit operator bool() const { return turn != 0; }
    };
    // Waits for news. `go_on` runs from the loop, once, unless leave() comes first. The place is valid
    // until then.
    Place wait(Key key, UserId user, Callback<void()> go_on);
    void leave(Key key, const Place& place);
    void wake(Key key);
    bool any_waits(Key key) const { return lines_.contains(key); }

    void list_work(OpenWork& work) const { work.add("calls that wait for news", lines_.size() + news_.size()); }

private:
    struct Waiting {
        UserId user;
        Callback<void()> go_on;
    };
    struct Line {
        std::map<Place, Waiting> calls;
        std::map<UserId, uint64_t> held;  // how many calls each user has in the line
    };
    struct News {
        Key key;
        uint64_t last = 0;  // calls with higher numbers came later, and wait for the next news
        Place told;         // the last place that was looked at
    };
    void tell();
    bool tell_one();

    Env& env_;
    std::map<Key, Line> lines_;  // none is empty
    std::deque<News> news_;
    uint64_t last_number_ = 0;
    LifeGuard guard_;
};

// Calls pause here before they ask their group again, until a node reports that it leads the group.
using LeaderWait = WaitLines<GroupId>;

}  // namespace quern::balancer
