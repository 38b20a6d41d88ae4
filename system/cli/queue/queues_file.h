// The file of `quern queue apply` and `quern dev --queues` (docs/clients/emulator.md). It is TOML with one [[queues]]
// table per queue, whose keys are `name`, `tags`, `policy` and the options of `quern queue create`. A [[topics]] table
// has the same for `quern topic create`, and [[topics.subscriptions]] tables.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "system/wire/client_messages.h"

namespace quern::cli {

// A queue, or what a topic has in common with one.
struct DeclaredQueue {
    struct Key {
        std::string name;  // with underscores
        uint32_t line = 0;
        uint32_t mask = 0;        // the attributes that it sets
        std::string main_name{};  // differs from `name` if that is an alias
    };
    std::string name;
    uint32_t line = 0;
    std::vector<Key> keys;             // in the order of the file
    wire::SetAttributesRequest given;  // without the policy, whose meaning depends on the queue's account
    std::optional<std::string> policy;
    std::map<std::string, std::string> tags;
    bool is_topic = false;

    // Returns the name under which requests find it (client/topics.h).
    std::string request_name() const;
    // Finds a key by its name, or else by its main name. Returns null if the file does not give it.
    const Key* key(std::string_view wanted) const;
};

struct DeclaredSubscription {
    std::string queue;  // as the file gives it
    uint32_t line = 0;
    metadata::Subscription given;
    uint32_t mask = 0;  // of metadata::ChangeSubscription
};

struct DeclaredTopic : DeclaredQueue {
    std::vector<DeclaredSubscription> subscriptions;
};

struct QueuesFile {
    std::string name;  // for errors
    std::vector<DeclaredQueue> queues;
    std::vector<DeclaredTopic> topics{};
    bool enforces_policies = true;  // false, for an emulator: only their text is stored

    // Puts file, line, queue and key before the error's text. `key` may be empty.
    Error locate(const DeclaredQueue& queue, std::string_view key, Error error) const;
    // Does the same for a subscription.
    Error locate(const DeclaredTopic& topic, const DeclaredSubscription& subscription, Error error) const;
};

// Checks everything that does not depend on a cluster. An error names file, line and key.
Result<QueuesFile> parse_queues_file(std::string_view text, const std::string& name);
// "-" is standard input.
Result<QueuesFile> read_queues_file(const std::string& path);

}  // namespace quern::cli
