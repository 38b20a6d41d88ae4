// Watches the queues that matter among those that this node leads: those that wait longest, the busiest ones, and those
// that are in trouble or that somebody looks at. Each second it also surveys a slice of all others. So its time and
// memory do not grow with their number, but with a million queues it takes minutes to find one that has begun to wait.
// The topics that it comes across go to a TopicWatch.
#pragma once

#include "system/replica/host/monitor/pulse.h"
#include "system/replica/host/monitor/queue_names.h"
#include "system/replica/host/monitor/recent_count.h"
#include "system/replica/host/monitor/topic_watch.h"
#include "system/replica/host/registry/hosted_groups.h"

namespace quern::replica {

class QueueWatch {
public:
    static constexpr size_t watched_max = 140;
    static constexpr size_t surveyed_per_round = 2048;

    QueueWatch(HostedGroups& groups, QueueNames& names) : groups_(groups), names_(names), topics_(groups, names) {}

    void measure(Instant now, ClusterTime time);
    // Reports all watched queues, and those that the look names, which are watched from now on.
    std::vector<metadata::QueueReport> report(const metadata::Look& look, Instant now, ClusterTime time);
    // Returns the queues whose dead letters or redriven messages do not leave, and how many those are.
    std::map<QueueId, uint64_t> stuck_queues(Instant now) const;
    size_t size() const { return watched_.size(); }
    const TopicWatch& topics() const { return topics_; }

private:
    struct Watched {
        explicit Watched(Instant now);
        GroupId group;
        queue::GroupState::Summary last{};
        Instant served;  // when it last handed out a message, or had none
        Instant moved;   // when a message last left for another queue, or none was waiting to
        std::optional<Instant> refused_at;
        std::optional<Instant> unstored_at;
        std::optional<Instant> asked_at;
        std::optional<Instant> received_at;
        RecentCount refused;  // see Traffic::QueueNews
        RecentCount unstored;
        RecentCount dead_letters;
        RecentCount late_deletes;
        CatalogueVersion late_deletes_at;
        Pulse pulse;  // sent, deleted, live
    };
    enum Rank : uint8_t {
        asked_for,
        refusing,
        moving_out,
        holding_dead_letters,
        deleting_late,
        overdue,
        waiting,
        working,
        rank_count
    };
    struct Candidate {
        GroupId group;
        std::array<int64_t, rank_count> ranks{};  // higher ones matter more; 0: not at all
    };
    struct Led {
        Instant since;
        uint64_t work = 0;  // at the last round
    };
    using Candidates = std::map<QueueId, Candidate>;

    Candidate candidate_of(GroupId group, const queue::GroupState::Summary& queue, ClusterTime time) const;
    std::vector<QueueId> ranking(const Candidates& candidates, size_t rank) const;
    void take_news(Instant now);
    int64_t late_deletes_of(QueueId id, const Watched& queue, Instant now) const;
    uint64_t stuck_in(const Watched& queue, Instant now) const;
    void survey(ClusterTime time, Candidates& candidates);
    void add_busiest(Instant now, Candidates& candidates);
    void choose(const Candidates& candidates, Instant now);
    metadata::QueueReport report_of(const Watched& queue, Instant now, ClusterTime time) const;

    HostedGroups& groups_;
    QueueNames& names_;
    TopicWatch topics_;
    std::map<QueueId, Watched> watched_;
    std::map<GroupId, Led> led_;
    GroupId surveyed_group_;
    QueueId surveyed_queue_;
};

}  // namespace quern::replica
