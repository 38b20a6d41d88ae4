// The options with which `quern-sim test` and `quern-sim serve` create topics.
#pragma once

#include <CLI/CLI.hpp>

#include "harness/gateway/queues/create_queues.h"

namespace quern::harness {

// Returns --topic.
inline CLI::Option* add_topic_options(CLI::App& command, gateway::TopicOptions& options) {
    CLI::Option* topic = command.add_option(
        "--topic", options.topics,
        "create this SNS topic, and subscribe these queues; NAME.fifo is a FIFO topic; may be repeated");
    topic->allow_extra_args(false)->option_text("NAME[=QUEUE,...]");
    command.add_flag("--raw-delivery", options.raw_delivery, "each --topic delivers messages without the SNS envelope")
        ->needs(topic);
    return topic;
}

}  // namespace quern::harness
