// What the leaders on a node note of their work, for people who watch. No decision rests on it. All groups of the node
// share one, and the node's reporter (host/reporter.h) takes the news once a second.
#pragma once

#include "system/base/telemetry/metrics.h"
#include "system/replica/service/consumer_book.h"
#include "system/replica/service/event_book.h"

namespace quern::replica {

class Traffic {
public:
    static constexpr size_t news_max = 256;  // of each kind in a second; more is not noted

    struct QueueNews {
        GroupId group;
        uint64_t refused = 0;   // sends, since the queue is full
        uint64_t unstored = 0;  // sends, since disk space or memory is short
        uint64_t dead_letters = 0;
        uint64_t late_deletes = 0;           // that were ignored
        CatalogueVersion late_deletes_at{};  // the version of the queue's record that ignored them
    };
    struct Purge {
        ClusterTime time;
        QueueId queue;
        uint64_t messages = 0;
        std::string asker;
    };

    explicit Traffic(Metrics& metrics);

    // Counts what an entry has done that this node applied as its group's leader.
    void count(const queue::MessageEvents& events);
    // The first is for sends that found no disk space or memory, the second for those that met the queue's limits.
    void note_refused(GroupId group, QueueId queue, uint64_t sends);
    void note_refused(GroupId group, QueueId queue, const std::vector<queue::SendResult>& results);
    void note_dead_letters(GroupId group, QueueId queue, uint64_t count);
    void note_late_deletes(GroupId group, QueueId queue, CatalogueVersion record_version, uint64_t count);
    // For messages that were never received.
    void note_expired(QueueId queue, uint64_t count);
    void note_purge(Purge purge);
    // `took` is the time since the messages were there.
    void note_delivered(const std::vector<queue::Delivery>& deliveries, Duration took);

    std::map<QueueId, QueueNews> take_queue_news() { return std::exchange(queues_, {}); }
    std::map<QueueId, uint64_t> take_expired() { return std::exchange(expired_, {}); }
    std::vector<Purge> take_purges() { return std::exchange(purges_, {}); }
    uint64_t sent() const { return counters_[0]->value; }
    uint64_t deleted() const { return counters_[2]->value; }

    ConsumerBook consumers;
    EventBook events;

private:
    QueueNews* news_of(GroupId group, QueueId queue);

    std::array<Counter*, std::size(queue::message_events)> counters_{};
    TimeBuckets& waits_;
    TimeBuckets& receives_;
    std::map<QueueId, QueueNews> queues_;
    std::map<QueueId, uint64_t> expired_;
    std::vector<Purge> purges_;
};

}  // namespace quern::replica
