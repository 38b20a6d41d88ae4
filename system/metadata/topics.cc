#include "system/metadata/topics.h"

#include <fmt/format.h>

#include <set>

#include "system/base/limits.h"
#include "system/base/telemetry/log.h"
#include "system/metadata/record_codec.h"
#include "system/metadata/validate.h"

namespace quern::metadata {

namespace {

Failure topic_limit_exceeded(ErrorCode code, std::string what, size_t limit, size_t actual) {
    return fail(Error(code, std::move(what), static_cast<int64_t>(limit), static_cast<int64_t>(actual)));
}

bool is_setting_key(std::string_view key) {
    const auto is_allowed = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    };
    return !key.empty() && key.size() <= topic_setting_key_bytes_max && std::ranges::all_of(key, is_allowed);
}

Result<void> validate_subscribed_queues(const QueueName& topic, const Subscription& subscription) {
    const QueueName& queue = subscription.queue;
    if (auto valid = validate_account_in_region(queue.account); !valid) return valid;
    if (auto valid = validate_queue_name(queue.name); !valid) return valid;
    if (is_fifo_name(queue.name) && !is_fifo_name(topic.name)) {
        return fail(ErrorCode::invalid_argument, "a FIFO queue can subscribe only to a FIFO topic");
    }
    const std::string& dead_letters = subscription.dead_letter_queue;
    if (dead_letters.empty()) return {};
    if (auto valid = validate_queue_name(dead_letters); !valid) return valid;
    if (queue == QueueName{topic.account, dead_letters}) {
        return fail(ErrorCode::invalid_argument, "a subscription's dead-letter queue must differ from its queue");
    }
    if (is_fifo_name(dead_letters) != is_fifo_name(queue.name)) {
        return fail(ErrorCode::invalid_argument,
                    "a subscription's queue and its dead-letter queue must both be FIFO queues, or neither");
    }
    return {};
}

// Returns the name of an attribute that is set although topics do not have it; empty if there is none.
std::string_view attribute_of_queues_only(const QueueAttributes& attributes, const QueuePolicies& policies) {
    constexpr std::array<std::string_view, 6> of_topics = {"message_bytes_max",   "queue_messages_max",
                                                           "queue_bytes_max",     "content_deduplication",
                                                           "group_deduplication", "paused"};
    for (const AttributeInfo& info : attribute_table()) {
        const bool is_set = attribute_value(attributes, info) != attribute_value({}, info);
        if (is_set && std::ranges::count(of_topics, info.name) == 0) return info.name;
    }
    if (!policies.dead_letter_queue.empty()) return "dead_letter_queue";
    if (policies.sources != Sources::unsaid) return "sources";
    if (policies.late_deletes != LateDeletes::as_cluster) return "late_deletes";
    return policies.min_partitions != 1 ? "min_partitions" : "";
}

struct NeedsTopics {
    bool operator()(const CreateQueue& c) const { return is_topic_name(c.name.name) || needs_topics(*c.policies); }
    bool operator()(const SetQueueAttributes& c) const {
        return is_topic_name(c.name.name) || needs_topics(*c.policies);
    }
    bool operator()(const DeleteQueue& c) const { return is_topic_name(c.name.name); }
    bool operator()(const TagQueue& c) const { return is_topic_name(c.name.name); }
    bool operator()(const SetQueueOwner& c) const { return is_topic_name(c.name.name); }
    bool operator()(const AddGrant& c) const { return needs_topics(c.grant); }
    bool operator()(const RemoveGrant& c) const { return needs_topics(c.grant); }
    bool operator()(const RestoreUser& c) const { return needs_topics(c.user); }
    bool operator()(const RestoreQueue& c) const { return needs_topics(c.queue); }
    bool operator()(const ChangeSubscription&) const { return true; }
    bool operator()(const auto&) const { return false; }
};

}  // namespace

std::string describe_name(std::string_view name) {
    if (!is_topic_name(name)) return fmt::format("queue \"{}\"", printable(name, limits::queue_name_bytes_max));
    return fmt::format("topic \"{}\"", printable(without_topic_mark(name), limits::topic_name_bytes_max));
}

Result<void> validate_record_name(std::string_view name) {
    return is_topic_name(name) ? validate_topic_name(name) : validate_queue_name(name);
}

std::string_view topic_region(const QueueName& topic, std::string_view region) {
    if (topic.has_region()) return std::string_view(topic.account).substr(0, topic.account.find(':'));
    return region.empty() ? default_topic_region : region;
}

Result<void> validate_topic_settings(const std::map<std::string, std::string>& settings) {
    constexpr ErrorCode code = ErrorCode::invalid_attribute;
    if (settings.size() > topic_settings_max) {
        return topic_limit_exceeded(code, "the topic has too many settings", topic_settings_max, settings.size());
    }
    size_t bytes = 0;
    for (const auto& [key, value] : settings) {
        if (!is_setting_key(key)) return fail(code, "the name of a topic setting has 1 to 64 letters or digits");
        bytes += key.size() + value.size();
    }
    if (bytes <= topic_settings_bytes_max) return {};
    return topic_limit_exceeded(code, "the topic's settings have too many bytes", topic_settings_bytes_max, bytes);
}

Result<void> validate_subscription(const QueueName& topic, const Subscription& subscription) {
    constexpr ErrorCode code = ErrorCode::invalid_argument;
    if (auto valid = validate_subscribed_queues(topic, subscription); !valid) return valid;
    if (subscription.filter.size() > limits::filter_bytes_max) {
        return topic_limit_exceeded(code, "the filter has too many bytes", limits::filter_bytes_max,
                                    subscription.filter.size());
    }
    if (subscription.filter_scope > FilterScope::body) return fail(code, "the filter's scope is unknown");
    for (const std::string* text : {&subscription.subscriber, &subscription.endpoint, &subscription.service_url}) {
        if (text->size() <= subscription_text_bytes_max) continue;
        return topic_limit_exceeded(code, "the subscription's endpoint or URL has too many bytes",
                                    subscription_text_bytes_max, text->size());
    }
    return subscription.region.empty() ? Result<void>() : validate_region(subscription.region);
}

Result<void> validate_topic_fields(std::string_view name, const QueueAttributes& attributes,
                                   const QueuePolicies& policies) {
    if (attributes.topic) return fail(ErrorCode::invalid_attribute, "a topic is a topic by its name");
    if (!is_topic_name(name)) {
        if (policies.subscriptions.empty() && policies.topic_settings.empty()) return {};
        return fail(ErrorCode::invalid_attribute, "only a topic has subscriptions and topic settings");
    }
    if (const std::string_view wrong = attribute_of_queues_only(attributes, policies); !wrong.empty()) {
        return fail(ErrorCode::invalid_attribute, fmt::format("a topic does not have the attribute {}", wrong));
    }
    if (!is_fifo_name(name) && (attributes.content_deduplication != 0 || attributes.group_deduplication != 0)) {
        return fail(ErrorCode::invalid_attribute, "only a FIFO topic deduplicates; its name ends in .fifo");
    }
    return {};
}

Result<void> validate_topic_record(const QueueRecord& record, CatalogueVersion version) {
    if (!record.is_topic()) return {};
    const std::vector<Subscription>& all = record.policies->subscriptions;
    if (all.size() > limits::subscriptions_max) {
        return topic_limit_exceeded(ErrorCode::over_limit,
                                    "the topic has too many subscriptions, including removed ones with a backlog",
                                    limits::subscriptions_max, all.size());
    }
    SubscriptionId previous;
    std::set<QueueName> queues;
    for (const Subscription& one : all) {
        if (auto valid = validate_subscription(record.name, one); !valid) return valid;
        const bool is_known = std::max({one.id.value, one.serial.value, one.closed_at.value}) <= version.value;
        if (one.id <= previous || !one.serial || !is_known || !queues.insert(one.queue).second) {
            return fail(ErrorCode::invalid_argument, "the topic's subscriptions have wrong ids, or share a queue");
        }
        previous = one.id;
    }
    const size_t bytes = record_bytes(record);
    if (bytes <= limits::topic_record_bytes_max) return {};
    return topic_limit_exceeded(ErrorCode::over_limit,
                                "the topic's subscriptions, filters, policy and tags have too many bytes together",
                                limits::topic_record_bytes_max, bytes);
}

bool has_closing_subscription(const QueueRecord& topic) {
    return std::ranges::any_of(topic.policies->subscriptions,
                               [](const Subscription& one) { return static_cast<bool>(one.closed_at); });
}

bool is_subject_of(const ChangeSubscription& change, const Subscription& subscription) {
    using Step = ChangeSubscription::Step;
    const Subscription& given = change.subscription;
    if (change.step == Step::remove) return subscription.id == given.id;
    if (change.step == Step::subscribe || !given.serial) return subscription.queue == given.queue;
    return subscription.serial == given.serial;
}

QueueRecord with_subject_only(QueueRecord topic, const ChangeSubscription* change) {
    QueuePolicies policies = *topic.policies;
    std::erase_if(policies.subscriptions,
                  [change](const Subscription& one) { return change == nullptr || !is_subject_of(*change, one); });
    topic.policies = std::move(policies);
    return topic;
}

bool needs_topics(const QueuePolicies& policies) {
    const auto names_sns = [](const Statement& one) { return std::ranges::count(one.principals, sns_principal) > 0; };
    return !policies.subscriptions.empty() || !policies.topic_settings.empty() ||
           std::ranges::any_of(policies.statements, names_sns);
}

bool needs_topics(const QueueRecord& record) { return record.is_topic() || needs_topics(*record.policies); }

bool needs_topics(const Grant& grant) { return is_topic_name(grant.queue_prefix); }

bool needs_topics(const UserRecord& user) {
    return std::ranges::any_of(user.grants, [](const Grant& grant) { return needs_topics(grant); });
}

bool needs_topics(const Command& command) { return std::visit(NeedsTopics{}, command.operation); }

}  // namespace quern::metadata
