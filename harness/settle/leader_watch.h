// Watches whether every group has a leader that stays once the core is sound (L1).
#pragma once

#include "harness/testbed/supervisor.h"

namespace quern::harness {

class LeaderWatch {
public:
    // Both must outlive this object.
    LeaderWatch(TestBed& bed, Supervisor& supervisor) : bed_(bed), supervisor_(supervisor) {}

    // Returns whether every group has a leader that serves.
    bool led() const;
    // Returns how long nodes need at most to find each other again.
    Duration reach_time() const;

    // To be called when the core has just healed. Waits until every group is led. From then on it looks at the groups
    // whenever the supervisor has let time pass.
    void await_leaders();
    // Waits for the leaders of new groups, and stops looking.
    void check_stability();

private:
    bool led(GroupId group) const;
    Duration usual_time() const;
    void wait_until_led();
    void look();

    TestBed& bed_;
    Supervisor& supervisor_;
    sim::SimTime stable_from_;
    sim::SimTime on_trial_until_;           // after a late loss, leaders must stay until then
    std::map<GroupId, sim::SimTime> lost_;  // when each group lost its leader; never() while it has one
};

}  // namespace quern::harness
