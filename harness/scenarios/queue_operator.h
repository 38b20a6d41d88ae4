// Moves queues between groups, as an operator would. While faults strike it does so blindly, through any client, and
// waits for no answer. After the heal it judges that all moves end, also those of the planner (L33).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/testbed/awaited_call.h"
#include "harness/testbed/supervisor.h"
#include "harness/workload/client_crew.h"

namespace quern::harness {

class QueueOperator {
public:
    // All must outlive this object.
    QueueOperator(TestBed& bed, Supervisor& supervisor, ClientCrew& crew)
        : bed_(bed), supervisor_(supervisor), crew_(crew) {}

    // Lets the plan's moves happen within this time from now.
    void start(Duration within);
    // Waits until no queue moves, and no group has a closed copy.
    void settle();

private:
    void move(uint64_t number);
    const replica::ReplicaHost* leader_of(GroupId group);
    std::string unfinished();

    TestBed& bed_;
    Supervisor& supervisor_;
    ClientCrew& crew_;
    std::vector<std::unique_ptr<AwaitedCall>> calls_;
    LifeGuard guard_;
};

}  // namespace quern::harness
