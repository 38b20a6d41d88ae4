// The attributes of a subscription under the names of SNS.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "system/sns/fault.h"
#include "system/sqs/action.h"

namespace quern::sns {

// Adds one attribute to the subscription and the mask of `change`. No text at all turns a RedrivePolicy off. `topic` is
// named as in a native request.
std::optional<Fault> read_subscription_attribute(std::string_view name, std::optional<std::string_view> text,
                                                 const sqs::Caller& caller, std::string_view topic,
                                                 metadata::ChangeSubscription& change);
// Translates the cluster's refusal of a subscription's attributes.
Fault refusal_of_attributes(const Error& error, std::string_view topic, const metadata::ChangeSubscription& change);

// Returns what listings show of a subscription, and what GetSubscriptionAttributes does.
std::map<std::string_view, std::string> summary_of(const metadata::QueueName& topic,
                                                   const metadata::Subscription& subscription,
                                                   const sqs::Caller& caller);
std::map<std::string_view, std::string> shown_attributes(const metadata::QueueName& topic,
                                                         const metadata::Subscription& subscription,
                                                         const sqs::Caller& caller);

}  // namespace quern::sns
