// The messages of one invocation, and the event that a function gets for them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quern::harness::lambda {

constexpr std::string_view region = "us-east-1";

struct Message {
    std::string id{};
    std::string receipt{};
    std::string group{};  // empty unless the queue is FIFO
    bool is_redelivered = false;
};
using Messages = std::vector<Message>;

struct Batch {
    Messages messages{};
    std::string event{};  // JSON
};

// Takes the body of a response to ReceiveMessage. Anything else gives an empty batch.
Batch parse_batch(std::string_view received, const std::string& queue_arn);

// Returns "ID, ID". The timeline shows the messages' names instead.
std::string list_ids(const Messages& messages);

}  // namespace quern::harness::lambda
