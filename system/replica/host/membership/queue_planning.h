// Shows the planner of queues (metadata/planner/queue_planner.h) what it needs of the catalogue, and gives it patience: the
// number of groups changes only if it has been wrong for a while, and what has moved rests. Pure.
#pragma once

#include <map>

#include "system/base/tuning.h"
#include "system/metadata/catalogue.h"
#include "system/metadata/planner/queue_planner.h"
#include "system/replica/host/membership/part_planning.h"

namespace quern::replica {

class QueuePlanning {
public:
    // To be called with each round of reports. The caller proposes the steps.
    metadata::Plan plan(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input, Instant now,
                        const Tuning& tuning);
    // Plans only partitions, between two rounds of reports.
    metadata::Plan plan_partitions(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input,
                                   Instant now, const Tuning& tuning);
    // Returns what the last plan waits for.
    const std::vector<std::string>& waits() const { return waits_; }

private:
    metadata::QueuePicture picture(const metadata::Catalogue& catalogue, const metadata::PlannerInput& input,
                                   const Tuning& tuning);
    void show(const metadata::Catalogue& catalogue, const metadata::QueueRecord* record,
              metadata::QueuePicture& picture) const;

    std::map<QueueId, Instant> tried_;      // these queues rest, whether they have moved or not
    std::map<GroupId, Instant> disturbed_;  // a queue was coming or going
    QueueId searched_;                      // up to here, for the queues of groups that end
    int wish_ = 0;                          // for more groups (1) or fewer (-1)
    Instant wished_since_;
    PartPlanning parts_;
    std::vector<std::string> waits_;
};

}  // namespace quern::replica
