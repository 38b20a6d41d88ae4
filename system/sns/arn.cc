#include "system/sns/arn.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "system/metadata/validate.h"
#include "system/topic/delivery.h"

namespace quern::sns {

Checked<Arn> parse_arn(std::string_view parameter, std::string_view text) {
    std::array<std::string_view, 5> fields;
    for (size_t count = 0; count < fields.size(); ++count) {
        const size_t colon = text.find(':');
        if (colon == std::string_view::npos) {
            return tl::unexpected(
                invalid(fmt::format("{} Reason: An ARN must have at least 6 elements, not {}", parameter, count + 1)));
        }
        fields[count] = text.substr(0, colon);
        text.remove_prefix(colon + 1);
    }
    if (fields[0] != "arn" || !sqs::is_name(fields[1], limits::region_bytes_max, "-"))
        return tl::unexpected(
            invalid(fmt::format("{} Reason: An ARN must start with 'arn:' and a partition", parameter)));
    return Arn{fields[2], fields[3], fields[4], text};
}

Checked<std::string> topic_of(std::string_view parameter, const Arn& arn, const sqs::Caller& caller) {
    if (arn.service != "sns" || arn.region != caller.region || !metadata::validate_account(arn.account))
        return tl::unexpected(invalid(parameter));
    const std::string name = metadata::topic_mark + std::string(arn.resource);
    if (!metadata::validate_topic_name(name)) return tl::unexpected(invalid("Topic Name"));
    return caller.queue_in(arn.account, name);
}

std::optional<metadata::QueueName> queue_of(const Arn& arn, const sqs::Caller& caller) {
    if (arn.service != "sqs" || !metadata::validate_region(arn.region) || !metadata::validate_account(arn.account) ||
        !sqs::is_queue_name(arn.resource)) {
        return std::nullopt;
    }
    const bool is_abroad = !caller.own_region.empty() && arn.region != caller.own_region;
    return metadata::QueueName{is_abroad ? fmt::format("{}:{}", arn.region, arn.account) : std::string(arn.account),
                               std::string(arn.resource)};
}

// A cluster without regions shows the same subscription in each of them.
std::string arn_of(const metadata::QueueName& topic, const metadata::Subscription& subscription,
                   const sqs::Caller& caller) {
    return topic::subscription_arn(topic, {.serial = subscription.serial, .region = caller.region});
}

std::string endpoint_of(const metadata::Subscription& subscription, const sqs::Caller& caller) {
    if (!subscription.endpoint.empty()) return sqs::readable_text(subscription.endpoint);
    const metadata::QueueName& queue = subscription.queue;
    if (queue.has_region()) return "arn:aws:sqs:" + queue.in_full();
    return fmt::format("arn:aws:sqs:{}:{}", caller.own_region.empty() ? caller.region : caller.own_region,
                       queue.in_full());
}

std::string owner_of(const metadata::QueueName& topic, const metadata::Subscription& subscription) {
    const std::string account = subscription.subscriber.substr(0, subscription.subscriber.find('/'));
    return metadata::validate_account(account) ? account : std::string(metadata::without_region(topic.account));
}

}  // namespace quern::sns
