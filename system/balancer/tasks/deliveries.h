// The couriers of this balancer that deliver the backlogs of topics. One holds messages only while it has a slot, and
// gives that back after each batch. The queues of one group get at most a quarter of the slots, so a group that is down
// does not stop the deliveries to others.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "system/balancer/tasks/delivery_courier.h"

namespace quern::balancer {

class Deliveries {
public:
    explicit Deliveries(const Context& context) : context_(context) {}

    // Starts a courier from the loop, unless there are too many; the topic's leader will then call again. `ended` runs
    // from the loop when the courier has done what it can.
    void start(QueueId topic, SubscriptionId subscription, Callback<void()> ended);
    size_t count() const { return couriers_.size(); }

    // The rest is for couriers. on_slot() runs from the loop, and on_end() destroys the courier.
    void await_slot(QueueId topic, SubscriptionId subscription, GroupId target);
    void give_back_slot(QueueId topic, SubscriptionId subscription);
    void on_end(QueueId topic, SubscriptionId subscription);

private:
    using Key = std::pair<QueueId, SubscriptionId>;
    struct Running {
        std::unique_ptr<DeliveryCourier> courier;
        std::optional<GroupId> slot;
        std::vector<Callback<void()>> ended;
    };
    struct Target {
        size_t slots = 0;
        std::deque<Key> waiting;
    };
    void go_on_soon();
    void go_on();
    bool grant_next_slot();

    const Context& context_;
    uint64_t number_ = 0;  // of all its couriers, so that one may follow another at once; 0: not drawn yet
    std::map<Key, Running> couriers_;
    std::deque<Key> starting_;
    std::map<GroupId, Target> targets_;  // those with a slot or a waiting courier
    GroupId last_served_;
    size_t slots_ = 0;
    bool goes_on_ = false;
    LifeGuard guard_;
};

}  // namespace quern::balancer
