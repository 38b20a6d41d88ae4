// Answers receives that do not wait, also when the leader's state is behind the time. Leases and delays end in the
// state only when an entry brings the time. Until then the state cannot show that a queue is empty, so such a receive
// goes on to the long polls only after a tick was applied.
#pragma once

#include <deque>

#include "system/base/open_work.h"
#include "system/replica/service/askers.h"
#include "system/replica/service/long_polls.h"
#include "system/replica/service/proposals.h"

namespace quern::replica {

class CatchUp {
public:
    // All arguments outlive this object. In `turns` users take turns to have their receives go on.
    CatchUp(Env& env, ClusterClock& clock, const queue::GroupState& state, Proposals& proposals, Askers& askers,
            UserTurns& turns, LongPolls& polls)
        : env_(env),
          clock_(clock),
          state_(state),
          proposals_(proposals),
          askers_(askers),
          turns_(turns),
          polls_(polls) {}

    // Hands the receive to the long polls, at once or after a tick.
    void receive(PollPtr poll);

    void list_work(OpenWork& work) const {
        work.add("receives that wait for a tick", behind_.size() + ticked_.size() + ticking_);
    }

private:
    struct Ticked {
        PollPtr poll;
        bool time_passed = false;  // false: no tick was applied
    };
    bool behind(QueueId queue) const;
    bool still_behind(const Ticked& one) const;
    void wait(PollPtr poll);
    void tick();
    void go_on();
    void settle(Ticked one);

    Env& env_;
    ClusterClock& clock_;
    const queue::GroupState& state_;
    Proposals& proposals_;
    Askers& askers_;
    UserTurns& turns_;
    LongPolls& polls_;
    std::deque<PollPtr> behind_;  // receives that wait for the next tick
    std::deque<Ticked> ticked_;
    bool ticking_ = false;
    LifeGuard guard_;
};

}  // namespace quern::replica
