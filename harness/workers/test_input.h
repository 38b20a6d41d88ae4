// Turns the options of `quern-sim test` that name queues, topics and messages into those of a scenario.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/consumer/scenario.h"
#include "harness/gateway/queues/create_queues.h"

namespace quern::harness::workers {

struct TestInput {
    std::vector<std::string> queues;  // --queue
    std::string queues_file;
    // These apply to `queues`.
    std::optional<int64_t> visibility_ms;
    std::string dead_letter_queue;
    uint32_t receives_max = 5;

    gateway::TopicOptions topics;

    std::vector<std::string> sends;      // [QUEUE=]FILE
    std::vector<std::string> publishes;  // [TOPIC=]FILE
};

// Sets the scenario's queues and messages. An error's detail is a whole message.
Result<void> add_input(const TestInput& input, consumer::Scenario& scenario);

// Returns the names in a queues file, with dead-letter queues last. The first one is the default queue.
Result<std::vector<std::string>> queue_names(const std::string& text, const std::string& file);

}  // namespace quern::harness::workers
