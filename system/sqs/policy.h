// A queue's or a topic's policy in the language of IAM. The document is kept without its white space, and its statements are turned into those that
// balancers enforce (metadata/authorise.h).
//
// An Allow with a part that cannot be evaluated allows nothing. Such a Deny is refused, so that nobody believes that it
// holds. Below lossless_level (Caller::level) that includes Condition, NotAction and NotResource.
#pragma once

#include "system/sqs/action.h"

namespace quern::sqs {

// Sets document and statements. An empty text clears them. If `queue` has metadata::topic_mark, the policy is a topic's,
// and has the actions of SNS.
std::optional<Fault> read_policy(std::string_view text, const Caller& caller, std::string_view queue,
                                 metadata::QueuePolicies& policies);
// Returns a sentence about the first fault, or the first statement that would have no effect; empty if there is none.
// read_policy() accepts a statement without effect, as SQS does.
std::string find_policy_mistake(std::string_view text, const Caller& caller, std::string_view queue);

// Returns what SNS shows for a topic without a policy. It admits no other account.
std::string default_topic_policy(std::string_view arn);

struct Permission {
    std::string label;
    std::vector<std::string> accounts{};
    std::vector<std::string> actions{};
};
// These return the changed document; `document` is empty if the queue or topic has none.
Checked<std::string> with_permission(std::string_view document, const Permission& permission, std::string_view arn);
Checked<std::string> without_permission(std::string_view document, std::string_view label);
// Accepts "*", and the name of an action that another account may be allowed.
std::optional<Fault> check_shared_action(std::string_view name, bool is_topic = false);

}  // namespace quern::sqs
