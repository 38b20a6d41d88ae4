// The workers of this balancer that deliver the backlogs of topics. One holds messages only while it has a slot, and
// gives that back after each batch. A group gets at most half of the slots, for its topics and queues together, and the
// path from one group to another at most a quarter. So a group that is down does not stop the deliveries between others.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "system/balancer/tasks/delivery_worker.h"
#include "system/base/telemetry/seldom_log.h"

namespace quern::balancer {

class DeliveryWorkers {
public:
    explicit DeliveryWorkers(const Context& context) : context_(context), failure_log_(context.env.log) {}

    // Starts a worker from the loop, unless there are too many; the topic's leader will then call again. `ended` runs
    // from the loop when the worker has done what it can.
    void start(QueueId topic, SubscriptionId subscription, Callback<void()> ended);
    size_t count() const { return workers_.size(); }

    // The rest is for workers. on_slot() runs from the loop, and on_end() destroys the worker.
    using Path = std::pair<GroupId, GroupId>;  // of the topic, and of the queue
    void await_slot(QueueId topic, SubscriptionId subscription, Path path);
    void give_back_slot(QueueId topic, SubscriptionId subscription);
    void on_end(QueueId topic, SubscriptionId subscription);
    SeldomLog& failure_log() { return failure_log_; }

private:
    using Key = std::pair<QueueId, SubscriptionId>;
    struct Running {
        std::unique_ptr<DeliveryWorker> worker;
        std::optional<Path> slot;
        std::vector<Callback<void()>> ended;
    };
    struct PathUse {
        size_t slots = 0;
        std::deque<Key> waiting;
    };
    void go_on_soon();
    void go_on();
    bool has_free_slot(Path path, const PathUse& use) const;
    bool grant_next_slot();

    const Context& context_;
    SeldomLog failure_log_;
    uint64_t number_ = 0;  // of all its workers, so that one may follow another at once; 0: not drawn yet
    std::map<Key, Running> workers_;
    std::deque<Key> starting_;
    std::map<GroupId, size_t> slots_of_group_;  // those that have any
    std::map<Path, PathUse> paths_;             // those with a slot or a waiting worker
    Path last_served_;
    size_t slots_ = 0;
    bool goes_on_ = false;
    LifeGuard guard_;
};

}  // namespace quern::balancer
