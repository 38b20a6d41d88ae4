// Creates the queues and topics of a file for `quern queue apply` in a simulated cluster. It is a module of its own
// because the file's parser needs CLI11.
#pragma once

#include <string>
#include <vector>

#include "harness/gateway/cluster/simulated_cluster.h"

namespace quern::harness::gateway {

// In the order of the file.
struct DeclaredNames {
    std::vector<std::string> queues{};
    std::vector<std::string> topics{};
};

// Checks the text. An error names `file`, line and key.
Result<DeclaredNames> declared_names(const std::string& text, const std::string& file);

Result<void> create_queues(SimulatedCluster& cluster, const std::string& text, const std::string& file = "queues");

// Returns a file's table for one queue with default attributes. A FIFO queue deduplicates by content.
std::string queue_declaration(const std::string& name);

struct TopicOptions {
    std::vector<std::string> topics{};  // --topic NAME[=QUEUE,…]
    bool raw_delivery = false;
};

// Returns a file's tables for these topics, whose queues must be among `others`. A FIFO topic deduplicates by content.
// An error's detail is a whole message.
Result<std::string> topic_declarations(const TopicOptions& options, const DeclaredNames& others);

}  // namespace quern::harness::gateway
