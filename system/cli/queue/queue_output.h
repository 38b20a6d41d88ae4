// Prints queues and messages for people and for scripts.
#pragma once

#include <string>
#include <vector>

#include "system/wire/client_messages.h"

namespace quern::cli {

void print_queue(const wire::QueueStatusResponse& status);
// Prints the queue's record and, if `status` is given, its counters.
void print_queue_json(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status);
// Prints the queue's owner. An empty name means that the owner was deleted.
void print_owner(const std::string& queue, const std::string& owner, bool json);
// Prints one name per line, or {"FIELD": [...]}.
void print_names(const std::string& field, const std::vector<std::string>& names, bool json);
// Prints {"VERB": "name"}, or the sentence.
void print_done(const std::string& verb, const std::string& name, const std::string& sentence, bool json);

// Prints a whole message, as lines for people or as one line of JSON. `receipt` adds its receipt.
std::string message_text(const wire::ReceivedMessage& message, QueueId queue, bool receipt, bool json);

void print_findings(const std::vector<queue::Finding>& findings, bool json);
void print_redrives(const std::vector<queue::Redrive>& redrives, bool json);

}  // namespace quern::cli
