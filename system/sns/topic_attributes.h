// The attributes of a topic under the names of SNS.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "system/metadata/validate.h"
#include "system/sns/fault.h"
#include "system/sqs/action.h"

namespace quern::sns {

// Attributes that a request gives. The others have their defaults, and are not in the mask.
struct TopicChange {
    QueueAttributes values = metadata::default_topic_attributes();
    metadata::QueuePolicies policies{};
    uint32_t mask = 0;
};

// Adds one attribute to `change`. `topic` has its mark. FifoTopic is not among them, since it cannot change.
std::optional<Fault> read_topic_attribute(std::string_view name, std::string_view text, const sqs::Caller& caller,
                                          std::string_view topic, TopicChange& change);
// True if the change would leave the topic's attributes as they are.
bool agrees_with(const TopicChange& change, const metadata::QueueRecord& topic, const sqs::Caller& caller);
// Returns what GetTopicAttributes shows.
std::map<std::string, std::string> shown_attributes(const metadata::QueueRecord& topic, const sqs::Caller& caller);

}  // namespace quern::sns
