// Prints topics and subscriptions for people.
#pragma once

#include <string>

#include "system/cli/session.h"

namespace quern::cli {

// Prints the topic's attributes and counters, and then each subscription with its backlog.
void print_topic(const wire::QueueStatusResponse& status);
// Says which messages the queue gets, and how: "all messages, raw".
std::string delivery_text(const metadata::Subscription& subscription);
// A queue need not exist to be subscribed, so a mistyped name would lose messages unnoticed. `typed` is the topic as the
// request has named it.
void warn_of_missing_queues(Session& session, const std::string& typed, const metadata::QueueName& topic,
                            const metadata::Subscription& subscription);

}  // namespace quern::cli
