// What a publish does beyond a send. The balancer finds the recipients on its copy of the topic's record, and the group
// accepts them only if it has the same version. So they are the subscriptions that match at the commit.
#include "system/balancer/requests/data_request.h"
#include "system/balancer/tasks/couriers.h"
#include "system/base/planted/planted_bug.h"
#include "system/topic/router.h"

namespace quern::balancer {

bool DataRequest::is_publish() const {
    return arrived_.request.is_topic && std::holds_alternative<wire::SendRequest>(arrived_.request.operation);
}

void DataRequest::route_publish(CatalogueVersion version_before) {
    if (granted_.queue.version == version_before || (routes_ != nullptr && PLANTED(filter_result_reused))) return;
    const auto& entries = std::get<wire::SendRequest>(arrived_.request.operation).entries;
    routes_ = std::make_unique<std::string>(queue::encode_routes(granted_.queue.router->route(entries)));
}

void DataRequest::deliver_published(const Answer& answer) {
    Result<wire::Response> response = answer.decode_head();
    auto* sent = response ? std::get_if<wire::SendResponse>(&response->body) : nullptr;
    if (sent == nullptr) return refuse_in_doubt(Error(ErrorCode::protocol_error, "the node's response is invalid"));
    if (const metadata::Subscription* slowest = granted_.queue.router->topic().find_subscription(sent->slowest))
        sent->slowest_queue = slowest->queue.name;
    for (const SubscriptionId subscription : std::exchange(sent->unattended, {}))
        context_.couriers.deliver(granted_.queue.id, subscription);
    context_.options.publish_waits ? await_deliveries(*response) : finish(*response);
}

// Test suites receive as soon as they have published.
void DataRequest::await_deliveries(const wire::Response& response) {
    const std::vector<metadata::Subscription>& subscriptions = granted_.queue.router->topic().policies->subscriptions;
    if (subscriptions.empty()) return finish(response);
    state_ = State::pausing;
    answer_ = std::make_unique<Answer>();
    answer_->message = wire::encode(response);
    const auto give = [this] { finish(ErrorCode::ok, wire::Encoded(std::move(answer_->message))); };
    awaits_courier_ = std::make_unique<LifeGuard>();
    const auto left = std::make_shared<size_t>(subscriptions.size());
    for (const metadata::Subscription& subscription : subscriptions) {
        context_.couriers.deliver(granted_.queue.id, subscription.id, awaits_courier_->wrap([left, give] {
            if (--*left == 0) give();
        }));
    }
    const Instant now = context_.env.clock.now();
    pause_timer_.start(now + (patience() - now) / 4, give);
}

}  // namespace quern::balancer
