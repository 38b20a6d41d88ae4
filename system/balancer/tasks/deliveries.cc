#include "system/balancer/tasks/deliveries.h"

#include "system/base/tuning.h"

namespace quern::balancer {

void Deliveries::start(QueueId topic, SubscriptionId subscription, Callback<void()> ended) {
    constexpr size_t couriers_per_slot = 64;
    const Key key{topic, subscription};
    auto found = couriers_.find(key);
    if (found != couriers_.end()) {
        found->second.courier->hurry();
    } else if (couriers_.size() < couriers_per_slot * context_.env.tuning.couriers_max) {
        if (number_ == 0) number_ = context_.env.entropy.next() | 1;
        found = couriers_.try_emplace(key).first;
        found->second.courier = std::make_unique<DeliveryCourier>(context_, *this, number_, topic, subscription);
        starting_.push_back(key);
        go_on_soon();
    }
    if (!ended) return;
    found != couriers_.end() ? found->second.ended.push_back(std::move(ended))
                             : context_.env.loop.post(std::move(ended));
}

void Deliveries::await_slot(QueueId topic, SubscriptionId subscription, GroupId target) {
    targets_[target].waiting.emplace_back(topic, subscription);
    go_on_soon();
}

void Deliveries::give_back_slot(QueueId topic, SubscriptionId subscription) {
    const std::optional<GroupId> group = std::exchange(couriers_.at({topic, subscription}).slot, std::nullopt);
    if (!group) return;
    --slots_;
    Target& target = targets_.at(*group);
    if (--target.slots == 0 && target.waiting.empty()) targets_.erase(*group);
    if (!targets_.empty()) go_on_soon();
}

void Deliveries::on_end(QueueId topic, SubscriptionId subscription) {
    give_back_slot(topic, subscription);
    const auto found = couriers_.find({topic, subscription});
    for (Callback<void()>& ended : found->second.ended) context_.env.loop.post(std::move(ended));
    couriers_.erase(found);
}

void Deliveries::go_on_soon() {
    if (!std::exchange(goes_on_, true)) context_.env.loop.post(guard_.wrap([this] { go_on(); }));
}

// A courier that has yet to start, or waits for a slot, has no call in flight, and so cannot end.
void Deliveries::go_on() {
    for (size_t n = 0; n < context_.env.tuning.couriers_max && !starting_.empty(); ++n) {
        const Key key = starting_.front();
        starting_.pop_front();
        couriers_.at(key).courier->start();
    }
    while (slots_ < context_.env.tuning.couriers_max && grant_next_slot()) {}
    goes_on_ = false;
    if (!starting_.empty()) go_on_soon();
}

// The groups take turns.
bool Deliveries::grant_next_slot() {
    const size_t slots_max = (context_.env.tuning.couriers_max + 3) / 4;
    const auto may_go = [slots_max](const auto& one) {
        return !one.second.waiting.empty() && one.second.slots < slots_max;
    };
    auto next = std::find_if(targets_.upper_bound(last_served_), targets_.end(), may_go);
    if (next == targets_.end()) next = std::ranges::find_if(targets_, may_go);
    if (next == targets_.end()) return false;
    Running& running = couriers_.at(next->second.waiting.front());
    next->second.waiting.pop_front();
    ++next->second.slots;
    ++slots_;
    running.slot = last_served_ = next->first;
    running.courier->on_slot();
    return true;
}

}  // namespace quern::balancer
