// The couriers of this balancer, one for each queue at most, and the answers that wait for them.
#pragma once

#include <map>
#include <memory>

#include "system/balancer/tasks/courier.h"
#include "system/balancer/tasks/delivery_workers.h"
#include "system/base/tuning.h"

namespace quern::balancer {

class Couriers final : private CourierOwner {
public:
    explicit Couriers(const Context& context) : context_(context), deliveries_(context) {}

    // Sends a courier to the queue, unless there are too many; its leader will then call again. `delivered` runs from
    // the loop when the courier has done what it can. Only the first one for a queue is kept; it returns false for the
    // others.
    bool send(QueueId queue, Callback<void()> delivered = {}) {
        auto found = couriers_.find(queue);
        if (found != couriers_.end()) {
            found->second.courier->hurry();
        } else if (couriers_.size() < context_.env.tuning.couriers_max) {
            CourierOwner& owner = *this;
            found = couriers_.emplace(queue, Sent{std::make_unique<Courier>(context_, owner, queue)}).first;
            found->second.courier->start();
        }
        if (found == couriers_.end() || found->second.delivered) return false;
        found->second.delivered = std::move(delivered);
        return true;
    }

    // See DeliveryWorkers::start().
    void deliver(QueueId topic, SubscriptionId subscription, Callback<void()> delivered = {}) {
        deliveries_.start(topic, subscription, std::move(delivered));
    }

    void list_work(OpenWork& work) const { work.add("couriers", couriers_.size() + deliveries_.count()); }

private:
    struct Sent {
        std::unique_ptr<Courier> courier;
        Callback<void()> delivered{};
    };
    // Slow redrives must leave room for dead letters.
    bool may_rest() const override { return couriers_.size() <= (context_.env.tuning.couriers_max + 1) / 2; }
    void on_delivered(QueueId queue) override {
        if (Callback<void()> delivered = std::exchange(couriers_.at(queue).delivered, {})) {
            context_.env.loop.post(std::move(delivered));
        }
    }
    void on_backlog(QueueId topic, SubscriptionId subscription) override { deliver(topic, subscription); }
    void on_end(QueueId queue) override {
        on_delivered(queue);
        couriers_.erase(queue);
    }

    const Context& context_;
    std::map<QueueId, Sent> couriers_;
    DeliveryWorkers deliveries_;
};

}  // namespace quern::balancer
