#include "system/replica/host/monitor/queue_names.h"

#include "system/metadata/problems.h"

namespace quern::replica {

namespace {

constexpr Duration fetched_again_after = Duration::seconds(30);
constexpr size_t fetches_at_once = 8;
constexpr size_t names_max = 4096;

QueueNames::Known known_of(const metadata::QueueRecord& record, const metadata::QueueRecord& whole) {
    return {record.parts.all.empty() ? record.id : record.parts.all.front().id,
            {record.name.account, std::string(record.whole_name())},
            metadata::alert_after_ms(whole)};
}

QueueNames::Subscriber subscriber_of(const metadata::Subscription& subscription) {
    return {subscription.queue, !subscription.dead_letter_queue.empty()};
}

}  // namespace

std::optional<QueueNames::Known> QueueNames::find(QueueId queue) const {
    if (const metadata::QueueRecord* record = groups_.catalogue().find_queue(queue)) {
        const metadata::QueueRecord* whole =
            record->is_further_part() ? groups_.catalogue().find_queue(record->parts.all.front().id) : record;
        return known_of(*record, whole != nullptr ? *whole : *record);
    }
    const auto fetched = fetched_.find(queue);
    return fetched == fetched_.end() ? std::nullopt : fetched->second.known;
}

std::optional<QueueNames::Subscriber> QueueNames::subscriber(QueueId topic, SubscriptionId subscription) const {
    if (const metadata::QueueRecord* record = groups_.catalogue().find_queue(topic)) {
        const metadata::Subscription* found = record->find_subscription(subscription);
        return found == nullptr ? std::nullopt : std::optional(subscriber_of(*found));
    }
    const auto fetched = fetched_.find(topic);
    if (fetched == fetched_.end() || !fetched->second.subscribers.contains(subscription)) return std::nullopt;
    return fetched->second.subscribers.at(subscription);
}

void QueueNames::want(const std::vector<QueueId>& queues) {
    if (groups_.replica(metadata_group) != nullptr) return fetched_.clear();
    const Instant now = env_.clock.now();
    if (fetched_.size() >= names_max)
        std::erase_if(fetched_, [now](const auto& one) { return now - one.second.at > fetched_again_after; });
    wanted_.clear();
    for (const QueueId queue : queues) {
        const auto fetched = fetched_.find(queue);
        if (fetched == fetched_.end() || now - fetched->second.at > fetched_again_after) wanted_.push_back(queue);
    }
    fetch_next();
}

void QueueNames::fetch_next() {
    while (!wanted_.empty() && under_way_ < fetches_at_once) {
        const QueueId queue = wanted_.back();
        wanted_.pop_back();
        ++under_way_;
        calls_.ask(wire::FindQueueById{queue}, guard_.wrap([this, queue](Result<wire::QueryReply> reply) {
            --under_way_;
            const auto* answer = reply ? std::get_if<wire::QueueAnswer>(&reply->answer) : nullptr;
            if (answer == nullptr || (fetched_.size() >= names_max && !fetched_.contains(queue)))
                return wanted_.clear();
            const auto& record = answer->record;
            fetched_[queue] = {record ? std::optional(known_of(*record, *record)) : std::nullopt, env_.clock.now()};
            if (record) {
                for (const metadata::Subscription& subscription : record->policies->subscriptions)
                    fetched_[queue].subscribers[subscription.id] = subscriber_of(subscription);
            }
            fetch_next();
        }));
    }
}

}  // namespace quern::replica
