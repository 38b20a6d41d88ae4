// Brings the cluster to rest after faults: waits until every call is answered, drains the queues, waits until the
// replicas agree, and checks that nothing is kept of what is gone (L1 to L3, L6 to L8, L15).
#pragma once

#include <memory>

#include "harness/settle/feature_settling.h"
#include "harness/settle/leader_watch.h"
#include "harness/workload/client_crew.h"
#include "harness/workload/drain.h"

namespace quern::harness {

class Settling {
public:
    // All must outlive this object.
    Settling(TestBed& bed, const FaultInjector& faults, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed),
          faults_(faults),
          supervisor_(supervisor),
          crew_(crew),
          leaders_(bed, supervisor),
          features_(bed, supervisor, crew) {}

    LeaderWatch& leaders() { return leaders_; }
    // Waits until no call of an honest client is open (L2). Meanwhile it watches who leads.
    void await_answers();
    // Sends a message by each client, and one through each balancer of the core. All must succeed (L15), and so must the
    // probes of SQS.
    void probe();
    // Waits until dead letters have moved and redrives have ended (L11).
    void await_transfers();
    // Waits until the replicas have fetched the bodies that they lack (L18). The drain would remove their messages.
    void await_repairs();
    // Empties the first so many standard queues, and those of the plan's features (L3).
    void drain(int64_t queues);
    // Waits until the drained queues have given up their further partitions (L34).
    void await_partitions();
    // Waits until the core's replicas have the same state (L6). If the queues are empty, also checks that nothing
    // else is left.
    void converge();
    // See FeatureSettling::pass_barrier(). Does nothing while a disturbance lasts.
    void pass_barrier();

private:
    using Leftover = std::string (*)(sim::Cluster&, const std::vector<sim::Machine*>&);
    // Waits until `leftover` finds nothing on the core's storage nodes.
    bool await_none(const char* invariant, Leftover leftover, Duration usual);

    TestBed& bed_;
    const FaultInjector& faults_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    LeaderWatch leaders_;
    FeatureSettling features_;
    std::unique_ptr<Drain> drain_;
    uint32_t probes_ = 0;
};

}  // namespace quern::harness
