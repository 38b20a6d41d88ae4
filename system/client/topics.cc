#include "system/client/topics.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/client/send_error.h"
#include "system/metadata/validate.h"
#include "system/wire/message_attributes.h"

namespace quern::client {

namespace {

// Returns where the name begins, behind its region and account.
size_t own_name_at(std::string_view name) {
    if (name.find(':') == std::string_view::npos) return 0;
    return name.size() - metadata::resolve_queue_name(name, {}).name.size();
}

void replace_each(std::string& text, const std::string& old, const std::string& replacement) {
    for (size_t at = text.find(old); at != std::string::npos; at = text.find(old, at + replacement.size()))
        text.replace(at, old.size(), replacement);
}

// Returns nothing if the usual advice fits a topic.
std::string_view advice_for_topic(ErrorCode code) {
    switch (code) {
        case ErrorCode::queue_does_not_exist: return "create the topic, or check its name with `quern topic list`";
        case ErrorCode::queue_already_exists: return "change it with `quern topic set`, or use the same attributes";
        case ErrorCode::invalid_name: return "names consist of A-Z a-z 0-9 - _, and may end in .fifo";
        case ErrorCode::message_too_large: return "publish a smaller message, or raise the topic's --max-message-bytes";
        case ErrorCode::queue_full:
            return "see why with `quern topic show`, discard that backlog, or raise the topic's --max-messages or "
                   "--max-bytes";
        case ErrorCode::queue_paused: return "wait, or resume it with `quern topic resume`";
        case ErrorCode::access_denied:
            return "ask an administrator for the permission (`user grant`), or the owner if a policy denies it";
        default: return {};
    }
}

}  // namespace

std::string marked_topic(std::string_view typed) {
    return std::string(typed).insert(own_name_at(typed), 1, metadata::topic_mark);
}

bool names_topic(std::string_view name) { return metadata::is_topic_name(name.substr(own_name_at(name))); }

std::string shown_name(std::string_view name) {
    std::string shown(name);
    if (names_topic(name)) shown.erase(own_name_at(name), 1);
    return shown;
}

Result<void> check_not_topic(std::string_view queue) {
    if (!names_topic(queue)) return {};
    return fail(ErrorCode::invalid_name, "the queue name has a character that is not allowed");
}

wire::Request request_about(std::string name, wire::Operation operation) {
    wire::Request request;
    request.is_topic = names_topic(name);
    request.queue_name = std::move(name);
    request.operation = std::move(operation);
    return request;
}

metadata::Subscription subscription_of(std::string_view queue) {
    return {.queue = metadata::resolve_queue_name(queue, {})};
}

wire::ChangeSubscriptionRequest subscription_change(metadata::ChangeSubscription::Step step,
                                                    metadata::Subscription subscription, uint32_t mask) {
    return {std::make_shared<const metadata::ChangeSubscription>(
        metadata::ChangeSubscription{.step = step, .subscription = std::move(subscription), .mask = mask})};
}

const metadata::Subscription* find_subscription(const metadata::QueueRecord& topic, const metadata::QueueName& queue) {
    const metadata::QueueName full{queue.account.empty() ? topic.name.account : queue.account, queue.name};
    const std::vector<metadata::Subscription>& all = topic.policies->subscriptions;
    // A queue in the cluster's own region is stored without that.
    const auto found = std::ranges::find_if(all, [&](const metadata::Subscription& one) {
        const bool names_own_region = !topic.name.has_region() && full.account == one.region + ':' + one.queue.account;
        return one.queue.name == full.name && (one.queue.account == full.account || names_own_region);
    });
    return found == all.end() ? nullptr : &*found;
}

Error topic_error(std::string_view topic, Error error) {
    if (names_topic(topic)) {
        const std::string marked(topic.substr(own_name_at(topic)));
        // Only a release without topics takes the marked name for a queue's.
        if (error.code == ErrorCode::invalid_name && error.detail.starts_with("queue name \"" + marked))
            return Error(ErrorCode::unsupported_operation, "the server has no topics; upgrade it").with_advice();
        for (const std::string& name : {marked, std::string(topic)}) {
            replace_each(error.detail, "queue " + name, "topic " + name);
            replace_each(error.detail, "queue \"" + name, "topic \"" + name);
        }
        replace_each(error.detail, marked, marked.substr(1));
        replace_each(error.detail, "message to a FIFO queue", "message to a FIFO topic");
        replace_each(error.detail, "message to this FIFO queue", "message to this FIFO topic");
    }
    const std::string_view advice = advice_for_topic(error.code);
    if (error.advises || error.outcome != Outcome::not_applied || advice.empty()) return error;
    error.detail += fmt::format("{}{}", error.detail.empty() ? "" : "; ", advice);
    return std::move(error).with_advice();
}

Error entry_error(std::string_view name, const queue::SendResult& result, const std::string& slowest_queue) {
    if (!names_topic(name)) return send_error(result);
    Error error(result.error, fmt::format("topic {} refused the message", shown_name(name)), result.limit,
                result.actual);
    if (result.error == ErrorCode::queue_full) {
        error.detail += ": its backlog is full";
        if (!slowest_queue.empty()) error.detail += ", and the slowest subscription is that of queue " + slowest_queue;
    } else if (result.error == ErrorCode::overloaded) {
        error.detail += ": filtering the whole request took too much work; publish it again";
    } else if (result.error == ErrorCode::invalid_argument) {
        const bool has_too_many = result.limit == static_cast<int64_t>(wire::message_attributes_max);
        error.detail += has_too_many ? ": a raw subscription takes at most 10 attributes"
                        : result.limit >= 0
                            ? ": filtering it takes too much work; shorten the values that the filters test"
                            : ": only a FIFO topic takes a deduplication id, and an envelope needs a body in UTF-8";
    }
    return topic_error(name, std::move(error));
}

}  // namespace quern::client
