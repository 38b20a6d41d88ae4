// The rules for topics and their subscriptions that need no catalogue. Balancers check them for a quick error, and the
// catalogue checks them again.
#pragma once

#include <string>
#include <string_view>

#include "system/base/result.h"
#include "system/metadata/command.h"

namespace quern::metadata {

// The principal as which topics deliver. A queue's policy may name it from evidence_level on.
constexpr std::string_view sns_principal = "sns.amazonaws.com";
// The region in a topic's ARN if neither the cluster nor the client names one.
constexpr std::string_view default_topic_region = "us-east-1";

constexpr size_t topic_settings_max = 32;
constexpr size_t topic_setting_key_bytes_max = 64;
constexpr size_t topic_settings_bytes_max = 16 * 1024;  // of all keys and values
constexpr size_t subscription_text_bytes_max = 1024;    // of its subscriber, its endpoint and its service URL

// Returns `queue "NAME"` or `topic "NAME"` for an error text. The name may be any text.
std::string describe_name(std::string_view name);
// Validates the name as a topic's if it has the mark, and otherwise as a queue's.
Result<void> validate_record_name(std::string_view name);
// Returns the topic's own region if it has one, otherwise `region`, or the default if that is empty.
std::string_view topic_region(const QueueName& topic, std::string_view region);

Result<void> validate_topic_settings(const std::map<std::string, std::string>& settings);
// Checks all but its id and versions. The filter is only measured, since the catalogue parses no JSON.
Result<void> validate_subscription(const QueueName& topic, const Subscription& subscription);
// Checks that a topic has only the attributes and policies of topics, and that a queue has none of them.
Result<void> validate_topic_fields(std::string_view name, const QueueAttributes& attributes,
                                   const QueuePolicies& policies);
// Checks the size of a topic's record, and its subscriptions, none of which may be newer than `version`.
Result<void> validate_topic_record(const QueueRecord& record, CatalogueVersion version);

bool has_closing_subscription(const QueueRecord& topic);
// True if the change is about this subscription, be it open or closing.
bool is_subject_of(const ChangeSubscription& change, const Subscription& subscription);
// Returns the record with only the subscription that `change` is about; with none if that is null.
QueueRecord with_subject_only(QueueRecord topic, const ChangeSubscription* change);

// These are true for what releases without topics cannot read.
bool needs_topics(const QueuePolicies& policies);
bool needs_topics(const QueueRecord& record);
bool needs_topics(const Grant& grant);
bool needs_topics(const UserRecord& user);
bool needs_topics(const Command& command);

}  // namespace quern::metadata
