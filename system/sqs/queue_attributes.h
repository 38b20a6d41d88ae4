// The attributes of a queue under the names and in the units of SQS.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

// Attributes that a request gives. The others have their defaults, and are not in the mask.
struct GivenAttributes {
    QueueAttributes values{};
    metadata::QueuePolicies policies{};
    uint32_t mask = 0;
    bool any = false;              // was given, also one that only turns a feature off
    std::string redrive_policy{};  // as it was given
};
bool asks_for_fifo(const Input& input);
// Complains of those that ask for what Quern does not do, so that nobody relies on it.
GivenAttributes read_queue_attributes(const Input& input, const Caller& caller, std::string_view queue);
// Returns the name of a given attribute that the queue has with another value; empty if there is none.
std::string_view first_difference(const GivenAttributes& given, const metadata::QueueRecord& existing);
// Translates the cluster's refusal of these attributes.
Fault fault_of(const Error& error, const GivenAttributes& given);

// Returns the names of the attributes that a request asks for; they may include "All".
std::vector<std::string> read_attribute_names(const Input& input, std::string_view queue);
// True if one of these attributes is a number of messages.
bool asks_for_counts(const std::vector<std::string>& names);
void write_queue_attributes(const std::vector<std::string>& names, const wire::QueueStatusResponse& status,
                            const Caller& caller, Output& output);

}  // namespace quern::sqs
