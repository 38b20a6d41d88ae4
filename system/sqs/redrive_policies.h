// The attributes RedrivePolicy and RedriveAllowPolicy. Both are JSON; only what they mean is stored. An empty text clears
// them.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

std::optional<Fault> read_redrive_policy(std::string_view text, const Caller& caller, QueueAttributes& attributes,
                                         metadata::QueuePolicies& policies);
std::optional<Fault> read_redrive_allow_policy(std::string_view text, const Caller& caller,
                                               metadata::QueuePolicies& policies);
// These return an empty text if the queue has none.
std::string redrive_policy_of(const metadata::QueueRecord& queue, const Caller& caller);
std::string redrive_allow_policy_of(const metadata::QueueRecord& queue, const Caller& caller);

}  // namespace quern::sqs
