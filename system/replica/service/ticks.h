// Lets time pass in a group at its leader. Leases, delays and messages end by the time that entries bring, so a tick is
// proposed when something is due and no other command comes.
#pragma once

#include "system/base/open_work.h"
#include "system/queue/group_state.h"
#include "system/replica/service/proposals.h"

namespace quern::replica {

class Ticks {
public:
    // All of them outlive this object.
    Ticks(Env& env, ClusterClock& clock, const queue::GroupState& state, Proposals& proposals)
        : env_(env), clock_(clock), state_(state), proposals_(proposals), timer_(env.timers) {}

    // Sets the timer to what is due next. Call it when that may have changed, on the group's leader alone.
    void schedule();
    // Proposes a tick if cluster time has jumped since the last entry. Otherwise corrects the timer, which was set by
    // the old time. Call it regularly.
    void follow_jump();
    // Notes that a tick was applied, whoever proposed it.
    void applied() { under_way_ = false; }
    // Stops, since leadership was lost.
    void stop();
    // True if this replica leads, something will be due, and no tick will come for it. That never holds between turns.
    bool forgotten() const {
        return proposals_.leading() && state_.next_deadline() != ClusterTime::never() && !under_way_ &&
               !timer_.pending();
    }

    void list_work(OpenWork& work) const { work.add("ticks", under_way_); }

private:
    void due();
    void propose();
    void failed();

    Env& env_;
    ClusterClock& clock_;
    const queue::GroupState& state_;
    Proposals& proposals_;
    OwnedTimer timer_;
    bool under_way_ = false;
};

}  // namespace quern::replica
