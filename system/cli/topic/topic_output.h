// Prints topics and subscriptions for people.
#pragma once

#include <string>

#include "system/wire/client_messages.h"

namespace quern::cli {

// Prints the topic's attributes and counters, and then each subscription with its backlog.
void print_topic(const wire::QueueStatusResponse& status);
// Says which messages the queue gets, and how: "all messages, raw".
std::string delivery_text(const metadata::Subscription& subscription);

}  // namespace quern::cli
