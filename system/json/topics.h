// A topic and its subscriptions as JSON and in words. Names are shown without metadata::topic_mark.
#pragma once

#include "system/json/answers.h"

namespace quern::json {

// Returns the name of a subscription's queue; in full if that is in another account or region than the topic.
std::string subscribed_queue(const metadata::QueueName& topic, const metadata::Subscription& subscription);
// Returns null if the subscription has got all its messages.
const queue::BacklogStatus* backlog_of(const wire::QueueStatusResponse& status, SubscriptionId subscription);
// Says why a subscription's backlog does not move, such as "the queue is full". Empty if it moves, or if there is none.
std::string obstacle_text(const wire::QueueStatusResponse& status, const metadata::Subscription& subscription);
// Returns messages and bytes (held now), pending (deliveries), and the totals published, delivered, diverted and
// discarded. Pending and the last three count a message once for each recipient.
std::vector<NamedCount> topic_counts(const wire::QueueStatusResponse& status);

// {"id", "queue", "raw", "filter" (its text, or null), "filter_scope", "dead_letter_queue" (or null), "closing"}
Json of_subscription(const metadata::QueueName& topic, const metadata::Subscription& subscription);
// {"topic", "account", "id", "group", "version", "created", "fifo", "attributes", "tags", "subscriptions"}. With `status`
// it also has "leader" and "counters", and each subscription has "backlog": {"messages", "oldest_id", "oldest_sent",
// "age_ms", "obstacle" (an error code), "obstacle_text"}, of which all but the first may be null.
Json of_topic(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status);

}  // namespace quern::json
