#include "system/replica/host/registry/courier_calls.h"

#include "system/base/tuning.h"

namespace quern::replica {

void CourierCalls::call_after(Duration pause) {
    timer_.start_by(env_.clock.now() + pause, [this] { call(); });
}

void CourierCalls::call() {
    wire::CallCouriers call;
    for (const auto& [group, replica] : groups_.replicas()) {
        QueueService* service = groups_.data(group);
        if (service == nullptr) continue;
        service->transfers().take_unattended(call.queues);
        if (service->transfers().any_needs_courier()) call_after(env_.tuning.watch_interval);
    }
    if (call.queues.empty()) return;
    // A query to this node itself goes straight to the catalogue.
    calls_.ask(call, guard_.wrap([this, call](const Result<wire::QueryReply>& reply) {
        if (reply && reply->leader == self_) take(call);
    }));
}

// When the line is full, the oldest call gives way.
void CourierCalls::take(const wire::CallCouriers& call) {
    for (const QueueId queue : call.queues) {
        if (in_line_.insert(queue).second) line_.push_back(queue);
        if (line_.size() <= env_.tuning.called_couriers_max) continue;
        in_line_.erase(line_.front());
        line_.pop_front();
    }
}

// Half of a balancer's couriers may be busy with slow redrives.
void CourierCalls::hand_out(wire::WatchAnswer& answer) {
    // Calls and watches keep their rhythms, so one balancer could get every call, though it does not reach the queues.
    if (!line_.empty() && env_.entropy.next() % 3 == 0) return;
    for (; !line_.empty() && answer.need_courier.size() < (env_.tuning.couriers_max + 1) / 2; line_.pop_front()) {
        answer.need_courier.push_back(line_.front());
        in_line_.erase(line_.front());
    }
}

}  // namespace quern::replica
