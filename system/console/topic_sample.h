// Tells which subscriptions of a topic would get a sample message, and why. Nothing is published. Pure.
#pragma once

#include "system/json/answers.h"
#include "system/wire/message_attributes.h"

namespace quern::console {

struct TopicSample {
    std::string body;
    wire::AttributeList attributes;
};

// Checks the attributes as a publish would, and sorts them. Fails with invalid_argument.
Result<TopicSample> make_topic_sample(std::string body, wire::AttributeList attributes);

// Returns {"subscriptions": [{"id", "queue", "matches", "reasons"}]}.
json::Json match_topic_sample(const metadata::QueueRecord& topic, const TopicSample& sample);

}  // namespace quern::console
