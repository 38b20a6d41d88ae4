// The attributes and policies of a queue as options of `quern queue create` and `quern queue set`. Each name that
// `quern queue show` prints, as text or JSON, is an option too, and takes the value as it is printed.
#pragma once

#include "system/cli/command.h"
#include "system/wire/client_messages.h"

namespace quern::cli {

// -1 means that the option was not given.
struct AttributeOptions {
    int64_t message_bytes = -1;
    int64_t queue_messages = -1;
    int64_t queue_bytes = -1;
    int64_t leased_messages = -1;
    int64_t partitions = -1;
    int64_t min_partitions = -1;
    int64_t visibility_ms = -1;
    int64_t delay_ms = -1;
    int64_t retention_ms = -1;
    int64_t receive_wait_ms = -1;
    std::string overflow;
    std::string content_deduplication;
    std::string deduplication_scope;
    int64_t priority_levels = -1;
    int64_t receives_max = -1;
    int64_t paused = -1;
    std::string dead_letter_queue;
    std::vector<std::string> sources;
    std::string late_deletes;
    bool no_policy = false;

    // This object must outlive the command.
    void add_to(CLI::App* command);
    // Adds only the options that a topic has.
    void add_for_topic(CLI::App* command);
    // Returns what was given, with a mask of it.
    wire::SetAttributesRequest given() const;
};

}  // namespace quern::cli
