// Tells people how this node is. It measures with each round of pings, whether or not anybody looks. A report takes no
// message and writes no log entry.
#pragma once

#include "system/metadata/problems.h"
#include "system/replica/host/membership/membership.h"
#include "system/replica/host/monitor/node_health.h"
#include "system/replica/host/monitor/node_history.h"
#include "system/replica/host/monitor/queue_alarms.h"
#include "system/replica/host/monitor/queue_watch.h"
#include "system/replica/host/scrubber.h"

namespace quern::replica {

class Reporter {
public:
    // All arguments outlive this object.
    Reporter(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
             Membership& membership, const Scrubber& scrubber, DiskProgress& disk);

    void measure();
    metadata::HealthReport report(const metadata::Look& look);
    // Returns what this node knows of the cluster without asking anybody.
    metadata::Survey survey();
    NodeHealth& health() { return health_; }
    const NodeHealth& health() const { return health_; }
    // Says which requests the cluster refuses now, as far as this node knows; empty if none.
    std::string refusals() const;
    // True if neither this node nor the leader of any of its data groups has a cluster time.
    bool is_without_time() const;
    ClusterTime time() const;

private:
    struct Known {
        Term led{};  // the term in which this node last led the group
        LogIndex applied{};
        int64_t entries_per_second = 0;
    };
    metadata::Nodes silent_nodes() const;
    queue::MessageCounts led_messages() const;
    void measure_groups(Duration since, ClusterTime time);
    void measure_shortage();
    void note_events(ClusterTime time);
    void describe_disk(metadata::HealthReport& report) const;
    void describe_upkeep(metadata::HealthReport& report) const;

    GroupHost& host_;
    const HostOptions& options_;
    HostedGroups& groups_;
    PeerLinks& links_;
    const ClusterView& view_;
    const Scrubber& scrubber_;
    NodeHealth health_;
    QueueNames names_;
    QueueWatch queues_;
    QueueAlarms alarms_;
    NodeHistory history_;
    const Instant begun_;
    Instant measured_;
    std::map<GroupId, Known> known_;
    metadata::Nodes silent_;
    metadata::Shortage shortage_ = metadata::Shortage::none;  // the worst of its groups
};

}  // namespace quern::replica
