#include "system/cli/topic/topic_output.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/quantity.h"
#include "system/base/telemetry/log.h"
#include "system/base/typed_words.h"
#include "system/cli/output.h"
#include "system/cli/queue/queue_reference.h"
#include "system/json/topics.h"

namespace quern::cli {

namespace {

using TopicRows = std::vector<std::vector<std::string>>;

// Returns the filter on one line. JSON has line breaks and tabs only between its tokens.
std::string filter_text(const metadata::Subscription& subscription) {
    std::string line;
    for (const std::string& piece : split_list(subscription.filter, "\r\n\t"))
        line += (line.empty() ? "" : " ") + piece;
    const char* scope = subscription.filter_scope == metadata::FilterScope::body ? "body" : "attributes";
    return fmt::format("{} on the {}", printable(line, limits::filter_bytes_max), scope);
}

// The rows have the names of the options that set them.
void add_topic_attributes(const metadata::QueueRecord& record, TopicRows& rows) {
    const QueueAttributes& own = record.attributes;
    rows.push_back({"max-message-bytes", typed_bytes(static_cast<int64_t>(own.message_bytes_max))});
    rows.push_back({"max-messages", own.queue_messages_max == 0 ? "none" : grouped(own.queue_messages_max)});
    rows.push_back(
        {"max-bytes", own.queue_bytes_max == 0 ? "none" : typed_bytes(static_cast<int64_t>(own.queue_bytes_max))});
    if (metadata::is_fifo_name(record.name.name)) {
        rows.push_back({"content-deduplication", own.content_deduplication != 0 ? "on" : "off"});
        rows.push_back({"deduplication-scope", own.group_deduplication != 0 ? "group" : "topic"});
    }
    if (own.paused != 0) {
        rows.push_back({"paused", own.paused == sends_paused      ? "publishes"
                                  : own.paused == receives_paused ? "deliveries"
                                                                  : "publishes and deliveries"});
    }
    if (!record.policies->document.empty())
        rows.push_back({"policy", printable(record.policies->document, limits::policy_bytes_max)});
    for (const auto& [name, value] : record.policies->topic_settings) rows.push_back({"SNS " + name, printable(value)});
    for (const auto& [key, value] : record.tags) rows.push_back({"tag " + printable(key), printable(value)});
}

void print_subscription(const wire::QueueStatusResponse& status, const metadata::Subscription& subscription) {
    fmt::print("\nqueue {}{}\n", json::subscribed_queue(status.record.name, subscription),
               subscription.closed_at ? " (closing: it is unsubscribed, and gets only its backlog)" : "");
    TopicRows rows{{"  filter", subscription.filter.empty() ? "none" : filter_text(subscription)},
                   {"  delivery", subscription.raw ? "raw" : "SNS envelope"}};
    if (!subscription.dead_letter_queue.empty())
        rows.push_back({"  dead-letter queue", subscription.dead_letter_queue});
    if (const queue::BacklogStatus* backlog = json::backlog_of(status, subscription.id)) {
        rows.push_back({"  backlog", counted_text(backlog->messages, "message")});
        rows.push_back({"  oldest", fmt::format("{} old, id {}",
                                                age_text(std::max<int64_t>(0, status.now.ms - backlog->oldest_sent.ms)),
                                                queue::message_id_to_text({status.record.id, backlog->first}))});
    } else {
        rows.push_back({"  backlog", "none"});
    }
    if (const std::string obstacle = json::obstacle_text(status, subscription); !obstacle.empty())
        rows.push_back({"  waits because", obstacle});
    print_table(rows);
}

}  // namespace

void print_topic(const wire::QueueStatusResponse& status) {
    const metadata::QueueRecord& record = status.record;
    TopicRows rows{{"topic", std::string(metadata::without_topic_mark(record.name.name))},
                   {"created", time_text(record.created)},
                   {"group", fmt::format("{} (leader: node {})", record.group.value, status.leader.value)}};
    add_topic_attributes(record, rows);
    for (const json::NamedCount& count : json::topic_counts(status)) rows.push_back({count.name, grouped(count.value)});
    rows.push_back({"subscriptions", grouped(record.policies->subscriptions.size())});
    print_table(rows);
    for (const metadata::Subscription& subscription : record.policies->subscriptions)
        print_subscription(status, subscription);
}

std::string delivery_text(const metadata::Subscription& subscription) {
    std::string text =
        subscription.filter.empty() ? "all messages" : "messages that match " + filter_text(subscription);
    text += subscription.raw ? ", raw" : ", in SNS envelopes";
    if (!subscription.dead_letter_queue.empty())
        text += ", with the dead-letter queue " + subscription.dead_letter_queue;
    return text;
}

void warn_of_missing_queues(Session& session, const std::string& typed, const metadata::QueueName& topic,
                            const metadata::Subscription& subscription) {
    const auto warn_if_missing = [&](const std::string& name, const char* consequence) {
        const Result<wire::Response> status = session.ask(on_queue(name, wire::queue_record_request));
        if (!status && status.error().code == ErrorCode::queue_does_not_exist)
            fmt::print(stderr, "quern: warning: there is no queue {} yet; until then {}\n", name, consequence);
    };
    const metadata::QueueName& queue = subscription.queue;
    const std::string& dead = subscription.dead_letter_queue;
    // A queue of another account looks missing to whoever may not use it.
    if (queue.is_of(metadata::without_region(topic.account)))
        warn_if_missing(queue.account == topic.account ? qualifier_of(typed) + queue.name : queue.in_full(),
                        dead.empty() ? "its messages are discarded" : "its messages go to the dead-letter queue");
    if (!dead.empty()) warn_if_missing(qualifier_of(typed) + dead, "undeliverable messages wait in the topic");
}

}  // namespace quern::cli
