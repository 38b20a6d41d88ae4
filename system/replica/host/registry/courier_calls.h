// Finds couriers for the queues that need one. Only balancers have couriers, and a leader may have a link to none of them.
// But all of them watch the catalogue. So a node names its unattended queues to the leader of group 0, which hands them
// to the balancers that ask next. Nothing of this is stored: a queue that gets no courier is named again.
#pragma once

#include <deque>
#include <set>

#include "system/replica/host/registry/catalogue_calls.h"

namespace quern::replica {

class CourierCalls {
public:
    // All arguments outlive this object.
    CourierCalls(Env& env, NodeId self, HostedGroups& groups, CatalogueCalls& calls)
        : env_(env), self_(self), groups_(groups), calls_(calls), timer_(env.timers) {}

    // Calls soon, and goes on for as long as a queue of this node needs a courier.
    void call_soon() { call_after(env_.tuning.courier_call_delay); }

    // These two are for the leader of group 0.
    void take(const wire::CallCouriers& call);
    void hand_out(wire::WatchAnswer& answer);

private:
    void call_after(Duration pause);
    void call();

    Env& env_;
    const NodeId self_;
    HostedGroups& groups_;
    CatalogueCalls& calls_;
    OwnedTimer timer_;
    std::deque<QueueId> line_;
    std::set<QueueId> in_line_;
    LifeGuard guard_;
};

}  // namespace quern::replica
