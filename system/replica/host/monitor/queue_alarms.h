// Announces messages that are stuck, or have expired unreceived, as an event and in the log. An expiry stays in this
// node's reports for an hour, also if another node takes over the queue.
#pragma once

#include "system/replica/host/monitor/queue_watch.h"

namespace quern::replica {

class QueueAlarms {
public:
    // All arguments outlive this object.
    QueueAlarms(Env& env, Traffic& traffic, QueueNames& names) : env_(env), traffic_(traffic), names_(names) {}

    // `stuck` has the number of stuck messages in each queue and topic.
    void update(const std::map<QueueId, uint64_t>& stuck, ClusterTime time);
    void add_reports(std::vector<metadata::QueueReport>& reports) const;

private:
    struct Expired {
        RecentCount count{Duration::seconds(3600)};
        uint64_t unannounced = 0;
        Instant next_announcement{};
    };
    bool is_silenced(QueueId queue) const;
    // Returns false while the queue's name is not known. The event's kind is `kind` behind "queue_" or "topic_".
    bool announce(QueueId queue, const char* kind, const std::string& text, ClusterTime time);

    Env& env_;
    Traffic& traffic_;
    QueueNames& names_;
    std::map<QueueId, Expired> expired_;
    std::set<QueueId> announced_stuck_;
    std::vector<QueueId> unnamed_;
};

}  // namespace quern::replica
