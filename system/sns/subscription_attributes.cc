#include "system/sns/subscription_attributes.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"
#include "system/metadata/authorise.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/validate.h"
#include "system/sns/arn.h"
#include "system/topic/filter.h"

namespace quern::sns {

namespace {

using metadata::ChangeSubscription;
using metadata::FilterScope;

// The scope may be one that is stored, so the cluster checks the filter in it. Every filter fits the scope `body`.
std::optional<Fault> read_filter(std::string_view text, ChangeSubscription& change) {
    const Result<topic::Filter> filter = topic::Filter::parse(text, FilterScope::body);
    if (!filter) return invalid(printable(filter.error().detail, 1000));
    change.subscription.filter = filter->matches_everything() ? "" : text;
    change.mask |= ChangeSubscription::filter_bit;
    return std::nullopt;
}

std::optional<Fault> read_filter_scope(std::string_view text, ChangeSubscription& change) {
    if (text != "MessageBody" && text != "MessageAttributes") {
        return invalid(
            fmt::format("FilterPolicyScope: Invalid value [{}]. Please use either MessageBody or MessageAttributes",
                        printable(text)));
    }
    change.subscription.filter_scope = text == "MessageBody" ? FilterScope::body : FilterScope::attributes;
    change.mask |= ChangeSubscription::filter_scope_bit;
    return std::nullopt;
}

std::optional<Fault> read_raw_delivery(std::string_view text, ChangeSubscription& change) {
    const std::optional<bool> raw = metadata::parse_boolean(text);
    if (!raw.has_value())
        return invalid(fmt::format("RawMessageDelivery: Invalid value [{}]. Must be true or false.", printable(text)));
    change.subscription.raw = *raw;
    change.mask |= ChangeSubscription::raw_bit;
    return std::nullopt;
}

std::optional<Fault> read_dead_letter_queue(std::string_view text, const sqs::Caller& caller, std::string_view topic,
                                            ChangeSubscription& change) {
    const auto wrong = [](std::string_view why) { return invalid(fmt::format("RedrivePolicy: {}", why)); };
    change.mask |= ChangeSubscription::dead_letter_queue_bit;
    if (text.empty()) return wrong("missing required value");
    const Checked<sqs::Parameter> tree = sqs::parse_json(std::string(text));
    if (!tree) return wrong("failed to parse JSON.");
    if (tree->members.empty()) return std::nullopt;
    const auto target = tree->members.find("deadLetterTargetArn");
    if (target == tree->members.end() || tree->members.size() > 1)
        return wrong("only deadLetterTargetArn is supported");
    const std::string target_text(target->second.text.value_or(Buffer()).text());
    const Checked<Arn> arn = parse_arn("RedrivePolicy", target_text);
    if (!arn) return wrong("deadLetterTargetArn is an invalid arn");
    if (!queue_of(*arn, caller)) return wrong("deadLetterTargetArn must be a SQS queue");
    if (!caller.queue_of(target_text) || arn->account != metadata::resolve_queue_name(topic, caller.account).account)
        return wrong("deadLetterTargetArn must be in the account and region of the topic");
    change.subscription.dead_letter_queue = arn->resource;
    return std::nullopt;
}

}  // namespace

std::optional<Fault> read_subscription_attribute(std::string_view name, std::optional<std::string_view> text,
                                                 const sqs::Caller& caller, std::string_view topic,
                                                 ChangeSubscription& change) {
    if (name == "RedrivePolicy") return read_dead_letter_queue(text.value_or("{}"), caller, topic, change);
    const std::string_view value = text.value_or("");
    if (name == "RawMessageDelivery") return read_raw_delivery(value, change);
    if (name == "FilterPolicy") return read_filter(value, change);
    if (name == "FilterPolicyScope") return read_filter_scope(value, change);
    const std::string_view feature = name == "ReplayPolicy"          ? "archives and replay"
                                     : name == "DeliveryPolicy"      ? "retry policies, since it retries without end"
                                     : name == "SubscriptionRoleArn" ? "Firehose"
                                                                     : "";
    if (feature.empty()) return invalid("AttributeName");
    return value.empty() || value == "{}" ? std::nullopt : std::optional(unsupported_parameter(name, feature));
}

Fault refusal_of_attributes(const Error& error, std::string_view topic, const ChangeSubscription& change) {
    if (error.code == ErrorCode::already_exists)
        return invalid("Subscription already exists with different attributes", error.code);
    if (error.code == ErrorCode::over_limit)
        return fault_with(codes::subscription_limit_exceeded, error.detail, error.code);
    const std::string& dead_letters = change.subscription.dead_letter_queue;
    if (error.code == ErrorCode::invalid_argument && metadata::is_fifo_name(topic) && !dead_letters.empty() &&
        !metadata::is_fifo_name(dead_letters) && error.detail.find("FIFO") != std::string::npos) {
        return invalid("RedrivePolicy: must use a FIFO queue as DLQ for a FIFO Subscription to a FIFO Topic.",
                       error.code);
    }
    return translated(error);
}

std::map<std::string_view, std::string> summary_of(const metadata::QueueName& topic,
                                                   const metadata::Subscription& subscription,
                                                   const sqs::Caller& caller) {
    return {{"SubscriptionArn", arn_of(topic, subscription, caller)},
            {"TopicArn", metadata::topic_arn(topic, caller.region)},
            {"Owner", owner_of(topic, subscription)},
            {"Protocol", "sqs"},
            {"Endpoint", endpoint_of(subscription, caller)}};
}

std::map<std::string_view, std::string> shown_attributes(const metadata::QueueName& topic,
                                                         const metadata::Subscription& subscription,
                                                         const sqs::Caller& caller) {
    std::map<std::string_view, std::string> all = summary_of(topic, subscription, caller);
    const std::string user = subscription.subscriber.substr(subscription.subscriber.find('/') + 1);
    all["SubscriptionPrincipal"] = fmt::format("arn:aws:iam::{}:user/{}", all["Owner"], sqs::readable_text(user));
    all["PendingConfirmation"] = "false";
    all["ConfirmationWasAuthenticated"] = "true";
    all["RawMessageDelivery"] = subscription.raw ? "true" : "false";
    if (!subscription.filter.empty()) {
        all["FilterPolicy"] = sqs::readable_text(subscription.filter);
        all["FilterPolicyScope"] = subscription.filter_scope == FilterScope::body ? "MessageBody" : "MessageAttributes";
    }
    if (!subscription.dead_letter_queue.empty()) {
        all["RedrivePolicy"] =
            fmt::format(R"({{"deadLetterTargetArn":"{}"}})",
                        caller.arn_of(caller.queue_in(topic.account, subscription.dead_letter_queue)));
    }
    return all;
}

}  // namespace quern::sns
