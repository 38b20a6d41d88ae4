#include "system/json/topics.h"

#include <algorithm>

namespace quern::json {

namespace {

Json text_or_null(const std::string& text) { return text.empty() ? Json() : Json(text); }

Json of_backlog(const wire::QueueStatusResponse& status, const metadata::Subscription& subscription) {
    Json object{{"messages", 0},     {"oldest_id", nullptr}, {"oldest_sent", nullptr},
                {"age_ms", nullptr}, {"obstacle", nullptr},  {"obstacle_text", nullptr}};
    const queue::BacklogStatus* backlog = backlog_of(status, subscription.id);
    if (backlog == nullptr) return object;
    object["messages"] = backlog->messages;
    object["oldest_id"] = queue::message_id_to_text({status.record.id, backlog->first});
    object["oldest_sent"] = time_text(backlog->oldest_sent);
    object["age_ms"] = std::max<int64_t>(0, status.now.ms - backlog->oldest_sent.ms);
    if (backlog->obstacle != ErrorCode::ok) object["obstacle"] = error_name(backlog->obstacle);
    object["obstacle_text"] = text_or_null(obstacle_text(status, subscription));
    return object;
}

Json of_topic_attributes(const metadata::QueueRecord& record) {
    const QueueAttributes& own = record.attributes;
    Json object{{"message_bytes_max", own.message_bytes_max},
                {"queue_messages_max", own.queue_messages_max},
                {"queue_bytes_max", own.queue_bytes_max},
                {"content_deduplication", own.content_deduplication},
                {"group_deduplication", own.group_deduplication},
                {"publishes_paused", (own.paused & sends_paused) != 0},
                {"deliveries_paused", (own.paused & receives_paused) != 0}};
    if (!record.policies->document.empty()) object["policy"] = record.policies->document;
    if (!record.policies->topic_settings.empty()) object["sns_settings"] = record.policies->topic_settings;
    return object;
}

}  // namespace

std::string subscribed_queue(const metadata::QueueName& topic, const metadata::Subscription& subscription) {
    const metadata::QueueName& queue = subscription.queue;
    return queue.account.empty() || queue.account == topic.account ? queue.name : queue.in_full();
}

const queue::BacklogStatus* backlog_of(const wire::QueueStatusResponse& status, SubscriptionId subscription) {
    const std::vector<queue::BacklogStatus>& all = status.transfers.backlogs;
    const auto found = std::ranges::find(all, subscription, &queue::BacklogStatus::subscription);
    return found == all.end() ? nullptr : &*found;
}

std::string obstacle_text(const wire::QueueStatusResponse& status, const metadata::Subscription& subscription) {
    const queue::BacklogStatus* backlog = backlog_of(status, subscription.id);
    if (backlog == nullptr) return {};
    if ((status.record.attributes.paused & receives_paused) != 0) return "the topic's deliveries are paused";
    return metadata::delivery_obstacle_text(backlog->obstacle, !subscription.dead_letter_queue.empty());
}

std::vector<NamedCount> topic_counts(const wire::QueueStatusResponse& status) {
    const queue::Transfers& transfers = status.transfers;
    return {{"messages", status.counters.live()}, {"bytes", status.counters.live_bytes},
            {"pending", transfers.leaving},       {"published", status.counters.sent},
            {"delivered", transfers.moved},       {"diverted", transfers.diverted},
            {"discarded", transfers.discarded}};
}

Json of_subscription(const metadata::QueueName& topic, const metadata::Subscription& subscription) {
    return {{"id", subscription.id.value},
            {"queue", subscribed_queue(topic, subscription)},
            {"raw", subscription.raw},
            {"filter", text_or_null(subscription.filter)},
            {"filter_scope", subscription.filter_scope == metadata::FilterScope::body ? "body" : "attributes"},
            {"dead_letter_queue", text_or_null(subscription.dead_letter_queue)},
            {"closing", static_cast<bool>(subscription.closed_at)}};
}

Json of_topic(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status) {
    Json object{{"topic", metadata::without_topic_mark(record.name.name)},
                {"account", record.name.account},
                {"id", record.id.value},
                {"group", record.group.value},
                {"version", record.version.value},
                {"created", time_text(record.created)},
                {"fifo", metadata::is_fifo_name(record.name.name)},
                {"attributes", of_topic_attributes(record)},
                {"tags", record.tags},
                {"subscriptions", Json::array()}};
    for (const metadata::Subscription& subscription : record.policies->subscriptions) {
        Json one = of_subscription(record.name, subscription);
        if (status != nullptr) one["backlog"] = of_backlog(*status, subscription);
        object["subscriptions"].push_back(std::move(one));
    }
    if (status == nullptr) return object;
    object["leader"] = status->leader.value;
    for (const NamedCount& count : topic_counts(*status)) object["counters"][count.name] = count.value;
    return object;
}

}  // namespace quern::json
