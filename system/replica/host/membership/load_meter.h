// Measures what this node reports to the planner (metadata/load.h).
#pragma once

#include <map>

#include "system/base/telemetry/recent_rate.h"
#include "system/metadata/load.h"
#include "system/replica/host/membership/replica_moves.h"
#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class LoadMeter {
public:
    LoadMeter(GroupHost& host, HostedGroups& groups, PeerLinks& links, const ReplicaMoves& moves)
        : host_(host), groups_(groups), links_(links), moves_(moves) {}

    // To be called with each round of pings.
    void measure();
    // Returns the share of time in which this node's loop has worked lately, in thousandths.
    uint32_t busy() const { return busy_; }
    metadata::NodeLoad report() const;

private:
    struct Work {
        RecentRate rate;
        uint64_t per_second = 0;
        Instant aged;  // the counts of its queues
    };
    std::vector<metadata::QueueLoad> busiest(const metadata::GroupLoad& group) const;
    metadata::Nodes fit_to_lead(const GroupReplica& group) const;

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    const ReplicaMoves& moves_;
    RecentRate busy_rate_;
    uint32_t busy_ = 0;
    std::map<GroupId, Work> work_;  // of all data groups here, so that a new leader knows it at once
};

}  // namespace quern::replica
