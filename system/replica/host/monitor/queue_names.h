// Finds the names of queues, which groups do not know. A node with a replica of the catalogue looks there. Any other one
// asks the catalogue's leader, but only when somebody looks, so the first look may lack some.
#pragma once

#include "system/metadata/observation.h"
#include "system/replica/host/registry/catalogue_calls.h"

namespace quern::replica {

class QueueNames {
public:
    struct Known {
        QueueId whole;  // the queue of which this is a part, or this one
        metadata::QueueName name;
        int64_t alert_after_ms = 0;
    };
    struct Subscriber {
        metadata::QueueName queue;
        bool has_dead_letter_queue = false;
    };

    QueueNames(Env& env, const HostedGroups& groups, CatalogueCalls& calls)
        : env_(env), groups_(groups), calls_(calls) {}

    std::optional<Known> find(QueueId queue) const;
    std::optional<Subscriber> subscriber(QueueId topic, SubscriptionId subscription) const;
    // Fetches those of these queues that are not known, or were fetched long ago. Forgets what nobody wants any more.
    void want(const std::vector<QueueId>& queues);

private:
    struct Fetched {
        std::optional<Known> known;
        Instant at;
        std::map<SubscriptionId, Subscriber> subscribers{};
    };
    void fetch_next();

    Env& env_;
    const HostedGroups& groups_;
    CatalogueCalls& calls_;
    std::map<QueueId, Fetched> fetched_;
    std::vector<QueueId> wanted_;
    size_t under_way_ = 0;
    LifeGuard guard_;
};

}  // namespace quern::replica
