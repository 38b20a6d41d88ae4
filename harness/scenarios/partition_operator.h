// Adds partitions to the workload's queues while faults strike, and closes and reopens them, by the catalogue commands of
// the planner. The planner itself adds one only if a group is less than half as busy as the queue, which an even load
// never brings about; hot_queue.h tests that decision. The planner does close partitions that the attribute `partitions`
// no longer allows, and removes closed ones.
#pragma once

#include "harness/testbed/test_bed.h"

namespace quern::harness {

class PartitionOperator {
public:
    // `bed` must outlive this object.
    explicit PartitionOperator(TestBed& bed) : bed_(bed) {}

    // Acts about twice a second, for this long from now.
    void start(Duration within);

private:
    void schedule(uint64_t step);
    void act(uint64_t step);

    TestBed& bed_;
    sim::SimTime end_;
    LifeGuard guard_;
};

}  // namespace quern::harness
