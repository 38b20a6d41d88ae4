// The names by which clients of SNS know topics, subscriptions and queues.
#pragma once

#include <string>
#include <string_view>

#include "system/sns/fault.h"
#include "system/sqs/action.h"

namespace quern::sns {

// "arn:PARTITION:SERVICE:REGION:ACCOUNT:RESOURCE". It refers to the text that it was read from.
struct Arn {
    std::string_view service;
    std::string_view region;
    std::string_view account;
    std::string_view resource;  // may have more colons
};

// Checks only the form. The fault names `parameter`.
Checked<Arn> parse_arn(std::string_view parameter, std::string_view text);
// Returns the topic as native requests name it. It must be in the caller's region.
Checked<std::string> topic_of(std::string_view parameter, const Arn& arn, const sqs::Caller& caller);
// Returns nothing unless it is the ARN of a queue, in any region.
std::optional<metadata::QueueName> queue_of(const Arn& arn, const sqs::Caller& caller);

// Returns the ARN of a subscription of that topic, in the caller's region.
std::string arn_of(const metadata::QueueName& topic, const metadata::Subscription& subscription,
                   const sqs::Caller& caller);
// Returns the ARN of the subscribed queue.
std::string endpoint_of(const metadata::Subscription& subscription, const sqs::Caller& caller);
// Returns the account of whoever has subscribed.
std::string owner_of(const metadata::QueueName& topic, const metadata::Subscription& subscription);

}  // namespace quern::sns
