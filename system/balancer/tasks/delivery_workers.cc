#include "system/balancer/tasks/delivery_workers.h"

#include <set>

#include "system/base/tuning.h"

namespace quern::balancer {

void DeliveryWorkers::start(QueueId topic, SubscriptionId subscription, Callback<void()> ended) {
    constexpr size_t workers_per_slot = 64;
    const Key key{topic, subscription};
    auto found = workers_.find(key);
    if (found != workers_.end()) {
        found->second.worker->hurry();
    } else if (workers_.size() < workers_per_slot * context_.env.tuning.couriers_max) {
        if (number_ == 0) number_ = context_.env.entropy.next() | 1;
        found = workers_.try_emplace(key).first;
        found->second.worker = std::make_unique<DeliveryWorker>(context_, *this, number_, topic, subscription);
        starting_.push_back(key);
        go_on_soon();
    }
    if (!ended) return;
    found != workers_.end() ? found->second.ended.push_back(std::move(ended))
                            : context_.env.loop.post(std::move(ended));
}

void DeliveryWorkers::await_slot(QueueId topic, SubscriptionId subscription, Path path) {
    paths_[path].waiting.emplace_back(topic, subscription);
    go_on_soon();
}

void DeliveryWorkers::give_back_slot(QueueId topic, SubscriptionId subscription) {
    const std::optional<Path> path = std::exchange(workers_.at({topic, subscription}).slot, std::nullopt);
    if (!path) return;
    --slots_;
    for (const GroupId group : std::set{path->first, path->second}) {
        if (--slots_of_group_.at(group) == 0) slots_of_group_.erase(group);
    }
    PathUse& use = paths_.at(*path);
    if (--use.slots == 0 && use.waiting.empty()) paths_.erase(*path);
    if (!paths_.empty()) go_on_soon();
}

void DeliveryWorkers::on_end(QueueId topic, SubscriptionId subscription) {
    give_back_slot(topic, subscription);
    const auto found = workers_.find({topic, subscription});
    for (Callback<void()>& ended : found->second.ended) context_.env.loop.post(std::move(ended));
    workers_.erase(found);
}

void DeliveryWorkers::go_on_soon() {
    if (!std::exchange(goes_on_, true)) context_.env.loop.post(guard_.wrap([this] { go_on(); }));
}

// A worker that has yet to start, or waits for a slot, has no call in flight, and so cannot end.
void DeliveryWorkers::go_on() {
    for (size_t n = 0; n < context_.env.tuning.couriers_max && !starting_.empty(); ++n) {
        const Key key = starting_.front();
        starting_.pop_front();
        workers_.at(key).worker->start();
    }
    while (slots_ < context_.env.tuning.couriers_max && grant_next_slot()) {}
    goes_on_ = false;
    if (!starting_.empty()) go_on_soon();
}

bool DeliveryWorkers::has_free_slot(Path path, const PathUse& use) const {
    const size_t all = context_.env.tuning.couriers_max;
    const auto has_half = [&](GroupId group) {
        const auto found = slots_of_group_.find(group);
        return found != slots_of_group_.end() && found->second >= (all + 1) / 2;
    };
    return use.slots < (all + 3) / 4 && !has_half(path.first) && !has_half(path.second);
}

// The paths take turns.
bool DeliveryWorkers::grant_next_slot() {
    const auto may_go = [this](const auto& one) {
        return !one.second.waiting.empty() && has_free_slot(one.first, one.second);
    };
    auto next = std::find_if(paths_.upper_bound(last_served_), paths_.end(), may_go);
    if (next == paths_.end()) next = std::ranges::find_if(paths_, may_go);
    if (next == paths_.end()) return false;
    Running& running = workers_.at(next->second.waiting.front());
    next->second.waiting.pop_front();
    ++next->second.slots;
    ++slots_;
    for (const GroupId group : std::set{next->first.first, next->first.second}) ++slots_of_group_[group];
    running.slot = last_served_ = next->first;
    running.worker->on_slot();
    return true;
}

}  // namespace quern::balancer
