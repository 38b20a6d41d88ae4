// Decides how many parts a queue has. Like planner.h it is pure, and its commands name what they were decided on.
//
// A queue gets another part when its open parts are full on average. One closes when the others would be less than half
// full, so that a constant load comes to rest. A queue's minimum is kept open whatever the load.
#pragma once

#include "system/metadata/planner/planner.h"

namespace quern::metadata {

// A queue that has parts, or may get some.
struct PartedQueue {
    struct Part {
        QueueId id;
        GroupId group;
        bool closing = false;
        bool moves = false;    // or ends
        bool may_end = false;  // it has been closing for long enough, and was not tried lately
    };
    std::string name;
    uint64_t partitions = 1;
    CatalogueVersion version;  // of its parts
    std::vector<Part> parts;   // the first is the queue itself
    bool may_grow = false;     // the reports show its last change
    bool may_shrink = false;   // it has not changed for long
    uint64_t min_partitions = 1;
};

// A part is full when it reaches either.
struct PartBounds {
    uint64_t load_max = 0;  // see Layout::load_of()
    uint64_t work_max = 0;  // see GroupLoad::work
};

// Takes at most one step for each queue.
void plan_parts(const PlannerInput& input, const std::vector<PartedQueue>& queues, const PartBounds& bounds,
                Plan& plan);

}  // namespace quern::metadata
