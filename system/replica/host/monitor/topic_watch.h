// Watches those topics led by this node that need attention: a subscription is stuck, the backlog is near its limit, or
// publishes are refused. QueueWatch's survey finds them. The first two follow from the group's state alone, so a new
// leader reports them at once.
#pragma once

#include "system/replica/host/monitor/queue_names.h"
#include "system/replica/host/monitor/recent_count.h"
#include "system/replica/host/registry/hosted_groups.h"

namespace quern::replica {

class TopicWatch {
public:
    static constexpr size_t watched_max = 140;  // further ones are ignored until one of these is well again

    // Both arguments outlive this object.
    TopicWatch(HostedGroups& groups, const QueueNames& names) : groups_(groups), names_(names) {}

    // These two take a topic that this node leads.
    void visit(GroupId group, const queue::GroupState::Summary& topic, ClusterTime time);
    void take_news(QueueId topic, const Traffic::QueueNews& news, Instant now);
    // Forgets the topics that are well again, or that this node no longer leads.
    void sweep(Instant now, ClusterTime time);

    std::vector<metadata::TopicReport> report(Instant now, ClusterTime time) const;
    // Returns the topics that have a stuck subscription, and how many messages they hold.
    std::map<QueueId, uint64_t> stuck_topics(ClusterTime time) const;
    std::vector<QueueId> topics() const;

private:
    struct Watched {
        Watched();
        GroupId group;
        std::optional<Instant> refused_at;
        RecentCount refused;
        bool lacked_space = false;  // at the last refusal; otherwise it was at its own limit
    };
    // Returns null if there is no room for it.
    Watched* watch(QueueId topic, GroupId group);
    std::optional<queue::GroupState::Summary> summary(QueueId topic, GroupId group) const;
    int64_t percent_full(GroupId group, const queue::GroupState::Summary& topic) const;
    bool needs_attention(GroupId group, const queue::GroupState::Summary& topic, ClusterTime time) const;
    void describe_backlogs(GroupId group, QueueId topic, ClusterTime time, metadata::TopicReport& report) const;

    HostedGroups& groups_;
    const QueueNames& names_;
    std::map<QueueId, Watched> watched_;
};

}  // namespace quern::replica
