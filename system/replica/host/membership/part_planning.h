// Shows the planner of parts (metadata/planner/part_planner.h) the queues that concern it, and gives it patience. Pure.
#pragma once

#include <map>

#include "system/base/tuning.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/planner/part_planner.h"

namespace quern::replica {

// True if some queue has fewer open partitions than its minimum.
bool lacks_partitions(const metadata::Catalogue& catalogue);

class PartPlanning {
public:
    // To be called with each round of reports. The caller proposes the steps.
    void plan(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input, Instant now,
              const Tuning& tuning, metadata::Plan& plan);

private:
    struct Seen {
        std::vector<metadata::Parts::Part> parts;
        Instant since;
    };

    std::map<QueueId, Seen> seen_;      // queues that have parts, or are busy and may get some
    std::map<QueueId, Instant> tried_;  // parts that were to end, and when their pause began
};

}  // namespace quern::replica
