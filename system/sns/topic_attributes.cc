#include "system/sns/topic_attributes.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/telemetry/log.h"
#include "system/metadata/authorise.h"
#include "system/metadata/condition_values.h"
#include "system/metadata/topics.h"
#include "system/sqs/policy.h"

namespace quern::sns {

namespace {

// SNS shows these two only once they were set. The topic obeys its attributes; a stored setting just notes that.
constexpr const char* maximum_message_size = "MaximumMessageSize";
constexpr const char* throughput_scope = "FifoThroughputScope";

constexpr std::string_view default_delivery_policy =
    R"({"http":{"defaultHealthyRetryPolicy":{"minDelayTarget":20,"maxDelayTarget":20,"numRetries":3,)"
    R"("numMaxDelayRetries":0,"numNoDelayRetries":0,"numMinDelayRetries":0,"backoffFunction":"linear"},)"
    R"("disableSubscriptionOverrides":false,"defaultRequestPolicy":{"headerContentType":"text/plain; charset=UTF-8"}}})";

bool is_between(std::string_view text, int64_t least, int64_t most) {
    const std::optional<int64_t> value = sqs::parse_integer(text);
    return value && *value >= least && *value <= most;
}

// Returns what follows the protocol in a name such as SQSSuccessFeedbackRoleArn.
std::string_view without_protocol(std::string_view name) {
    for (const std::string_view protocol : {"Application", "Firehose", "HTTP", "Lambda", "SQS"}) {
        if (name.starts_with(protocol)) return name.substr(protocol.size());
    }
    return {};
}

// Checks an attribute that is stored and has no effect. An empty value removes it.
std::optional<Fault> check_setting(std::string_view name, std::string_view text, const sqs::Caller& caller) {
    const auto unless = [](bool is_sound, const std::string& what) {
        return is_sound ? std::nullopt : std::optional(invalid(what));
    };
    const std::string_view feedback = without_protocol(name);
    if (name == "DisplayName") {
        const auto characters = std::ranges::count_if(text, [](uint8_t byte) { return (byte & 0xc0) != 0x80; });
        return unless(characters <= 100, "DisplayName");
    }
    if (name == "DeliveryPolicy")
        return unless(sqs::parse_json(std::string(text)).has_value(), "DeliveryPolicy: failed to parse JSON.");
    if (name == "SignatureVersion") {
        return unless(text.empty() || text == "1" || text == "2",
                      fmt::format("SignatureVersion: Invalid value '[{}]'. Must be 1 or 2.", printable(text)));
    }
    if (name == "TracingConfig") {
        return unless(text.empty() || text == "PassThrough" || text == "Active",
                      "Invalid tracing config value: " + printable(text));
    }
    if (name == "KmsMasterKeyId") {
        return caller.emulator || text.empty() ? std::nullopt : std::optional(unsupported_parameter(name, "KMS keys"));
    }
    if (feedback == "SuccessFeedbackSampleRate") {
        return unless(text.empty() || is_between(text, 0, 100),
                      fmt::format("{}: {} value provided is not an integer between 0-100", name, printable(text)));
    }
    return unless(feedback == "SuccessFeedbackRoleArn" || feedback == "FailureFeedbackRoleArn", "AttributeName");
}

void store_setting(std::string_view name, std::string_view text, TopicChange& change) {
    change.policies.topic_settings[std::string(name)] = text;
    change.mask |= metadata::topic_settings_bit;
}

std::optional<Fault> read_topic_policy(std::string_view text, const sqs::Caller& caller, std::string_view topic,
                                       TopicChange& change) {
    change.mask |= metadata::policy_bit;
    const std::optional<Fault> fault = sqs::read_policy(text, caller, topic, change.policies);
    if (!fault) return std::nullopt;
    if (fault->kind != FaultKind::over_limit && !sqs::parse_json(std::string(text)))
        return invalid("Policy Error: null");
    std::string_view reason = fault->message;
    const std::string preface = sqs::invalid_attribute("Policy").message + " Reason: ";
    if (reason.starts_with(preface)) reason.remove_prefix(preface.size());
    return invalid(fmt::format("Policy Error: {}", reason));
}

std::optional<Fault> read_message_size(std::string_view text, TopicChange& change) {
    if (!is_between(text, 1024, limits::message_bytes_max)) {
        return invalid(fmt::format("{}: {} is not an integer between 1024 and {} bytes", maximum_message_size,
                                   printable(text), limits::message_bytes_max));
    }
    change.values.message_bytes_max = static_cast<uint64_t>(*sqs::parse_integer(text));
    change.mask |= metadata::attribute_bit("message_bytes_max");
    store_setting(maximum_message_size, text, change);
    return std::nullopt;
}

// Frameworks set it to false on standard topics too.
std::optional<Fault> read_content_deduplication(std::string_view text, std::string_view topic, TopicChange& change) {
    const std::optional<bool> on = metadata::parse_boolean(text);
    if (!on.has_value()) {
        return invalid(
            fmt::format("ContentBasedDeduplication: Invalid value [{}]. Must be true or false.", printable(text)));
    }
    if (*on && !metadata::is_fifo_name(topic))
        return invalid("Content based deduplication can only be set for FIFO topics");
    change.values.content_deduplication = *on ? 1 : 0;
    change.mask |= metadata::attribute_bit("content_deduplication");
    return std::nullopt;
}

std::optional<Fault> read_throughput_scope(std::string_view text, std::string_view topic, TopicChange& change) {
    if (!metadata::is_fifo_name(topic)) return invalid("FifoThroughputScope can only be set for FIFO topics");
    if (text != "Topic" && text != "MessageGroup") {
        return invalid(
            fmt::format("FifoThroughputScope: Invalid value [{}]. Must be Topic or MessageGroup.", printable(text)));
    }
    change.values.group_deduplication = text == "Topic" ? 0 : 1;
    change.mask |= metadata::attribute_bit("group_deduplication");
    store_setting(throughput_scope, text, change);
    return std::nullopt;
}

// Returns the attributes with the defaults of those that are not shown.
std::map<std::string, std::string> effective_attributes(const metadata::QueueRecord& topic, const sqs::Caller& caller) {
    std::map<std::string, std::string> all = shown_attributes(topic, caller);
    all.emplace(maximum_message_size, std::to_string(limits::published_bytes_default_max));
    all.insert({{throughput_scope, "Topic"}, {"SignatureVersion", "1"}, {"TracingConfig", "PassThrough"}});
    return all;
}

}  // namespace

std::optional<Fault> read_topic_attribute(std::string_view name, std::string_view text, const sqs::Caller& caller,
                                          std::string_view topic, TopicChange& change) {
    if (name == "Policy") return read_topic_policy(text, caller, topic, change);
    if (name == maximum_message_size) return read_message_size(text, change);
    if (name == "ContentBasedDeduplication") return read_content_deduplication(text, topic, change);
    if (name == throughput_scope) return read_throughput_scope(text, topic, change);
    if (name == "ArchivePolicy")
        return text.empty() || text == "{}" ? std::nullopt : std::optional(unsupported_parameter(name, "archives"));
    if (std::optional<Fault> fault = check_setting(name, text, caller)) return fault;
    if (!sqs::is_text(text) || text.size() > metadata::topic_settings_bytes_max) return invalid(name);
    store_setting(name, text, change);
    return std::nullopt;
}

bool agrees_with(const TopicChange& change, const metadata::QueueRecord& topic, const sqs::Caller& caller) {
    metadata::QueueRecord changed = topic;
    changed.attributes = metadata::merge_attributes(topic.attributes, change.values, change.mask);
    changed.policies = metadata::merge_policies(*topic.policies, change.policies, change.mask);
    return effective_attributes(changed, caller) == effective_attributes(topic, caller);
}

std::map<std::string, std::string> shown_attributes(const metadata::QueueRecord& topic, const sqs::Caller& caller) {
    const metadata::QueuePolicies& policies = *topic.policies;
    std::map<std::string, std::string> all;
    for (const auto& [name, value] : policies.topic_settings) all[name] = sqs::readable_text(value);
    all.emplace("DisplayName", "");
    all["EffectiveDeliveryPolicy"] = all.contains("DeliveryPolicy") ? all["DeliveryPolicy"] : default_delivery_policy;
    const std::string arn = metadata::topic_arn(topic.name, caller.region);
    all["TopicArn"] = arn;
    all["Owner"] = metadata::without_region(topic.name.account);
    all["Policy"] = policies.document.empty() ? sqs::default_topic_policy(arn) : sqs::readable_text(policies.document);
    all["SubscriptionsConfirmed"] = std::to_string(
        std::ranges::count(policies.subscriptions, CatalogueVersion(), &metadata::Subscription::closed_at));
    all["SubscriptionsPending"] = all["SubscriptionsDeleted"] = "0";
    const QueueAttributes& values = topic.attributes;
    if (all.contains(maximum_message_size) || values.message_bytes_max != limits::published_bytes_default_max)
        all[maximum_message_size] = std::to_string(values.message_bytes_max);
    if (!metadata::is_fifo_name(topic.name.name)) return all;
    all["FifoTopic"] = "true";
    all["ContentBasedDeduplication"] = values.content_deduplication != 0 ? "true" : "false";
    if (all.contains(throughput_scope) || values.group_deduplication != 0)
        all[throughput_scope] = values.group_deduplication != 0 ? "MessageGroup" : "Topic";
    return all;
}

}  // namespace quern::sns
