// What native clients need for topics. Requests name a topic with metadata::topic_mark, which users never see or type.
#pragma once

#include <string>
#include <string_view>

#include "system/wire/client_messages.h"

namespace quern::client {

// Returns the name for requests: "~orders" for "orders", and "ACCOUNT:~orders" for "ACCOUNT:orders".
std::string marked_topic(std::string_view typed);
bool names_topic(std::string_view name);
// Undoes marked_topic(). A queue's name stays as it is.
std::string shown_name(std::string_view name);
inline const char* kind_of(std::string_view name) { return names_topic(name) ? "topic" : "queue"; }
// Fails with invalid_name if what a user gave as a queue's name would reach a topic.
Result<void> check_not_topic(std::string_view queue);

// Makes a request about the queue or the topic of that name.
wire::Request request_about(std::string name, wire::Operation operation);
// `queue` is in the topic's account and region, unless it is given in full.
metadata::Subscription subscription_of(std::string_view queue);
wire::ChangeSubscriptionRequest subscription_change(metadata::ChangeSubscription::Step step,
                                                    metadata::Subscription subscription, uint32_t mask = 0);
// Returns the subscription of that queue, which may be closing; null if there is none.
const metadata::Subscription* find_subscription(const metadata::QueueRecord& topic, const metadata::QueueName& queue);

// Rewords the error of a request about a topic, since the codes and their usual advice speak of queues.
Error topic_error(std::string_view topic, Error error);
// Returns the error for a message that the queue or topic of that name has refused.
Error entry_error(std::string_view name, const queue::SendResult& result, const std::string& slowest_queue);

}  // namespace quern::client
