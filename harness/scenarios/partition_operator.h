// Adds partitions to the workload's queues while faults strike, and closes and reopens them, by the catalogue commands of
// the planner. The planner itself adds one only if a group is less than half as busy as the queue, which an even load
// never brings about; hot_queue.h tests that decision. The planner does close partitions that the attribute `partitions`
// no longer allows, and removes closed ones.
#pragma once

#include "harness/testbed/workload.h"

namespace quern::harness {

class PartitionOperator final : public Workload {
public:
    using Workload::Workload;

    // Acts about twice a second, for this long from now.
    void start(Duration within) override;

private:
    void schedule(uint64_t step);
    void act(uint64_t step);

    sim::SimTime end_;
};

}  // namespace quern::harness
