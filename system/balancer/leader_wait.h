// Holds calls that pause before they ask their group again. When a node reports that it leads the group, the calls that
// wait then go on at once, some in each turn of the loop. The users take turns, so nobody waits for all calls of another.
#pragma once

#include <deque>
#include <map>

#include "system/base/callback.h"
#include "system/base/ids.h"
#include "system/base/open_work.h"
#include "system/io/env.h"

namespace quern::balancer {

class LeaderWait {
public:
    explicit LeaderWait(Env& env) : env_(env) {}

    // A call's place in the line of its group. The first calls of all users come before their second ones, and so on.
    struct Place {
        uint64_t turn = 0;  // how many calls its user had waiting with it; 0: no place
        uint64_t number = 0;
        auto operator<=>(const Place&) const = default;
        explicit operator bool() const { return turn != 0; }
    };
    // Waits for a leader of the group. `go_on` runs from the loop, once, unless leave() comes first. The place is valid
    // until then.
    Place wait(GroupId group, UserId user, Callback<void()> go_on);
    void leave(GroupId group, const Place& place);
    void leader_found(GroupId group);

    void list_work(OpenWork& work) const { work.add("calls that wait for a leader", lines_.size() + news_.size()); }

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
        GroupId group;
        uint64_t last = 0;  // calls with higher numbers came later, and wait for the next leader
        Place told;         // the last place that was looked at
    };
    void tell();
    bool tell_one();

    Env& env_;
    std::map<GroupId, Line> lines_;  // none is empty
    std::deque<News> news_;
    uint64_t last_number_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::balancer
