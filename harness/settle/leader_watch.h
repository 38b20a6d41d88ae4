// Watches whether every group has a leader that stays once the core is sound (L1).
#pragma once

#include "harness/invariants/first_elections.h"
#include "harness/invariants/needed_copies.h"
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

    // To be called when the core has just healed. Waits until every group is led, and judges how long that took.
    // From then on it looks at the groups whenever the supervisor has let time pass.
    void await_leaders();
    // Waits for the first leaders of new groups, judges when a group was last without a leader, and stops looking.
    void check_stability();

private:
    bool led(GroupId group) const;
    void see_copies(const replica::ReplicaHost& host, const replica::GroupReplica& leader);
    bool waits_for_copies_alone();
    void look();
    void await_first_leaders(Duration within);
    void judge(Duration reach);

    TestBed& bed_;
    Supervisor& supervisor_;
    int64_t healed_ns_ = 0;
    int64_t looked_ns_ = 0;
    std::map<GroupId, int64_t> lost_ns_;  // says since when each group has lacked a leader
    int64_t unled_ns_ = 0;                // when some group was last without one for an election timeout
    FirstElections first_elections_;
    NeededCopies copies_;
};

}  // namespace quern::harness
