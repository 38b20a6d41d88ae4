#include "system/node/topic_metrics.h"

#include <fmt/format.h>

namespace quern::node {

namespace {

constexpr queue::QueueMetric topic_messages_metric{"topic_messages", "Messages that some subscription has yet to get."};
constexpr queue::QueueMetric topic_bytes_metric{"topic_bytes", "Bytes of the topic's messages."};
constexpr queue::QueueMetric topic_events_metric{
    "topic_messages_total", "Message events since the topic was created; all but published count each recipient."};
constexpr queue::QueueMetric backlog_messages_metric{"subscription_backlog_messages",
                                                     "Messages that the subscription has yet to get."};
constexpr queue::QueueMetric backlog_oldest_metric{"subscription_oldest_seconds",
                                                   "Age of the oldest message that the subscription has yet to get."};
constexpr queue::QueueMetric backlog_obstacle_metric{"subscription_obstacle",
                                                     "Always 1; the label says why the backlog does not move."};

}  // namespace

std::vector<queue::QueueMetric> topic_metric_families() {
    return {topic_messages_metric,   topic_bytes_metric,    topic_events_metric,
            backlog_messages_metric, backlog_oldest_metric, backlog_obstacle_metric};
}

size_t add_topic_series(const metadata::QueueRecord& record, const queue::GroupState& state, ClusterTime now,
                        const AddTopicSeries& add) {
    const queue::GroupState::Summary topic = *state.summary(record.id);
    const queue::Transfers transfers = state.transfers(record.id);
    add(topic_messages_metric, {}, topic.counters.live());
    add(topic_bytes_metric, {}, topic.counters.live_bytes);
    for (const auto& [event, count] : {std::pair{"published", topic.counters.sent},
                                       {"delivered", transfers.moved},
                                       {"diverted", transfers.diverted},
                                       {"discarded", transfers.discarded}})
        add(topic_events_metric, fmt::format(",event=\"{}\"", event), count);
    size_t backlogs = 0;
    for (const queue::BacklogStatus& backlog : transfers.backlogs) {
        const metadata::Subscription* subscription = record.find_subscription(backlog.subscription);
        if (subscription == nullptr) continue;
        ++backlogs;
        const metadata::QueueName& target = subscription->queue;
        const std::string labels =
            fmt::format(",queue=\"{}\"", target.account == record.name.account ? target.name : target.in_full());
        add(backlog_messages_metric, labels, backlog.messages);
        add(backlog_oldest_metric, labels,
            static_cast<uint64_t>(now.ms - std::min(backlog.oldest_sent, now).ms) / 1000);
        if (!topic.receives_paused && backlog.obstacle == ErrorCode::ok) continue;
        const std::string_view obstacle = topic.receives_paused ? "deliveries_paused" : error_name(backlog.obstacle);
        add(backlog_obstacle_metric, fmt::format("{},obstacle=\"{}\"", labels, obstacle), 1);
    }
    return backlogs;
}

}  // namespace quern::node
