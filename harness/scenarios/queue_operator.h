// Moves queues between groups, as an operator would. While faults strike it does so blindly, through any client, and
// waits for no answer. After the heal it judges that all moves end, also those of the planner (L33).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "harness/testbed/workload.h"

namespace quern::harness {

class QueueOperator final : public Workload {
public:
    using Workload::Workload;

    // Lets the plan's moves happen within this time from now.
    void start(Duration within) override;
    // Waits until no queue moves, and no group has a closed copy.
    void check(Stage stage) override;

private:
    void move(uint64_t number);
    const replica::ReplicaHost* leader_of(GroupId group);
    std::string unfinished();

    std::vector<std::unique_ptr<AwaitedCall>> calls_;
};

}  // namespace quern::harness
