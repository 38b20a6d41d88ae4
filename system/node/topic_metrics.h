// The series of one topic on the page /metrics/topics (queue_metrics.h).
#pragma once

#include <functional>
#include <vector>

#include "system/metadata/types.h"
#include "system/queue/counter_table.h"
#include "system/queue/group_state.h"

namespace quern::node {

// Returns the metrics in the order of the page.
std::vector<queue::QueueMetric> topic_metric_families();

// `labels` follow those that name the topic, and are empty or begin with a comma.
using AddTopicSeries = std::function<void(const queue::QueueMetric& metric, std::string_view labels, uint64_t value)>;

// The topic is open in `state`. A backlog is left out if `record` lacks its subscription. Returns how many it has added.
size_t add_topic_series(const metadata::QueueRecord& record, const queue::GroupState& state, ClusterTime now,
                        const AddTopicSeries& add);

}  // namespace quern::node
