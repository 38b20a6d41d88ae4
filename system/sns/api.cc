#include "system/sns/api.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/metadata/validate.h"
#include "system/sns/actions.h"
#include "system/sns/arn.h"

namespace quern::sns {

namespace {

Checked<Arn> arn_in(const Input& input, std::string_view parameter) {
    if (const std::optional<std::string_view> text = input.text(parameter)) return parse_arn(parameter, *text);
    return tl::unexpected(invalid(fmt::format("{} Reason: no value for required parameter", parameter)));
}

// These return the topic that a request is about.

Checked<std::string> no_topic(const Input&, Caller&) { return std::string(); }

Checked<std::string> by_topic_arn(const Input& input, Caller& caller) {
    return arn_in(input, "TopicArn").and_then([&caller](const Arn& arn) { return topic_of("TopicArn", arn, caller); });
}

Checked<std::string> by_resource_arn(const Input& input, Caller& caller) {
    const Checked<Arn> arn = arn_in(input, "ResourceArn");
    if (!arn) return tl::unexpected(input.text("ResourceArn") ? no_such_resource() : arn.error());
    return topic_of("ResourceArn", *arn, caller);
}

// As a queue's URL does, the ARN says which region is meant. An UnsubscribeURL has nothing else.
Checked<std::string> by_subscription_arn(const Input& input, Caller& caller) {
    Checked<Arn> arn = arn_in(input, "SubscriptionArn");
    if (!arn) return tl::unexpected(arn.error());
    const size_t colon = arn->resource.find(':');
    if (colon == std::string_view::npos) return tl::unexpected(invalid("SubscriptionId"));
    arn->resource = arn->resource.substr(0, colon);
    if (metadata::validate_region(arn->region)) caller.region = arn->region;
    return topic_of("SubscriptionArn", *arn, caller);
}

Checked<std::string> by_destination(const Input& input, Caller& caller) {
    if (input.text("PhoneNumber")) return tl::unexpected(unsupported_parameter("PhoneNumber", "SMS"));
    const std::optional<std::string_view> target = input.text("TargetArn");
    if (!target && !input.text("TopicArn"))
        return tl::unexpected(invalid("TopicArn or TargetArn Reason: no value for required parameter"));
    if (target.value_or("").empty() && input.text("TopicArn")) return by_topic_arn(input, caller);
    if (!input.text("TopicArn").value_or("").empty())
        return tl::unexpected(
            invalid("TopicArn Reason: Both TopicArn and TargetArn specified. Use only one or the other"));
    const Checked<Arn> arn = parse_arn("TargetArn", *target);
    if (!arn) return tl::unexpected(arn.error());
    if (arn->resource.starts_with("endpoint/"))
        return tl::unexpected(invalid("TargetArn Reason: No endpoint found for the target arn specified"));
    return topic_of("TargetArn", *arn, caller);
}

struct ServedAction {
    sqs::ActionInfo info;
    Checked<std::string> (*topic)(const Input& input, Caller& caller);
};

using Target = sqs::ActionInfo::Target;
constexpr ServedAction served_actions[] = {
    {{"Publish", Target::shared_queue, true, publish}, by_destination},
    {{"PublishBatch", Target::shared_queue, true, publish_batch}, by_topic_arn},
    {{"CreateTopic", Target::account, true, create_topic}, no_topic},
    {{"DeleteTopic", Target::queue, false, delete_topic}, by_topic_arn},
    {{"GetTopicAttributes", Target::shared_queue, true, get_topic_attributes}, by_topic_arn},
    {{"SetTopicAttributes", Target::queue, false, set_topic_attributes}, by_topic_arn},
    {{"Subscribe", Target::shared_queue, true, subscribe}, by_topic_arn},
    {{"Unsubscribe", Target::shared_queue, false, unsubscribe}, by_subscription_arn},
    {{"GetSubscriptionAttributes", Target::shared_queue, true, get_subscription_attributes}, by_subscription_arn},
    {{"SetSubscriptionAttributes", Target::shared_queue, false, set_subscription_attributes}, by_subscription_arn},
    {{"ListTopics", Target::account, true, list_topics}, no_topic},
    {{"ListSubscriptions", Target::account, true, list_subscriptions}, no_topic},
    {{"ListSubscriptionsByTopic", Target::shared_queue, true, list_subscriptions}, by_topic_arn},
    {{"TagResource", Target::queue, true, tag_resource}, by_resource_arn},
    {{"UntagResource", Target::queue, true, untag_resource}, by_resource_arn},
    {{"ListTagsForResource", Target::queue, true, list_tags_for_resource}, by_resource_arn},
    {{"AddPermission", Target::queue, false, add_permission}, by_topic_arn},
    {{"RemovePermission", Target::queue, false, remove_permission}, by_topic_arn},
};

// The other actions of SNS, by a word that only their names have.
struct UnservedActions {
    std::string_view word;
    std::string_view reason;
};
constexpr std::string_view no_sms = "it sends no SMS";
constexpr std::string_view no_push = "it sends no push notifications";
constexpr UnservedActions unserved_actions[] = {
    {"ConfirmSubscription", "subscriptions of queues need no confirmation"},
    {"DataProtectionPolicy", "it does not audit or mask messages"},
    {"SMS", no_sms},
    {"Number", no_sms},
    {"Platform", no_push},
    {"Endpoint", no_push},
};

Fault unserved(std::string_view name) {
    const UnservedActions* found = std::ranges::find_if(
        unserved_actions, [name](const UnservedActions& one) { return name.find(one.word) != std::string_view::npos; });
    if (found == std::end(unserved_actions) || !sqs::is_name(name, 64, "")) return sqs::invalid_action(name);
    return {FaultKind::invalid_action, fmt::format("Quern does not support {}: {}.", name, found->reason)};
}

Checked<const sqs::ActionInfo*> choose_action(std::string_view name, const Input& input, Caller& caller,
                                              std::string& topic) {
    const ServedAction* found =
        std::ranges::find(served_actions, name, [](const ServedAction& one) { return one.info.name; });
    if (found == std::end(served_actions)) return tl::unexpected(unserved(name));
    Checked<std::string> named = found->topic(input, caller);
    if (!named) return tl::unexpected(std::move(named.error()));
    if (sqs::is_foreign(*named) && found->info.target != Target::shared_queue) {
        return tl::unexpected(
            fault_with(codes::authorization_error, fmt::format("Only the topic's account may call {}.", name)));
    }
    topic = std::move(*named);
    return &found->info;
}

}  // namespace

constinit const sqs::Api api{"http://sns.amazonaws.com/doc/2010-03-31/", choose_action, reworded};

}  // namespace quern::sns
