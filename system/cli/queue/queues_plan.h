// Compares a queues file with the queues and topics that exist, and decides what to change and in which order. Pure.
#pragma once

#include "system/cli/queue/queues_file.h"

namespace quern::cli {

// What is known about the cluster.
struct ExistingQueues {
    // By the names that requests use: the declared queues and topics that exist, and the queues that they lead to.
    std::map<std::string, metadata::QueueRecord> records;
    std::string account = metadata::default_account;  // the user's
    std::string region;                               // the cluster's; empty: it has none
};

struct PlannedQueue {
    const DeclaredQueue* declared = nullptr;
    wire::SetAttributesRequest given;  // with the policy
    bool is_new = true;
    // Of a queue that exists: the keys that differ, and their attributes.
    std::vector<std::string> changed_keys{};
    uint32_t changed_mask = 0;

    // Makes this the plan for a queue that exists.
    void compare_with(const metadata::QueueRecord& record);
};

struct PlannedSubscription {
    const DeclaredSubscription* declared = nullptr;
    CatalogueVersion serial{};  // of the open subscription that exists; 0: it is new
    std::vector<std::string> changed_keys{};

    // Makes this the plan for a topic with this record.
    void compare_with(const metadata::QueueRecord& topic);
};

struct PlannedTopic : PlannedQueue {
    std::vector<PlannedSubscription> subscriptions;
};

// Returns the names under which requests find a subscription's queue and dead-letter queue, as far as the file gives
// them and they are beside the topic.
std::vector<std::string> queues_of(const DeclaredTopic& topic, const DeclaredSubscription& subscription);

// Returns the name under which a request finds the dead-letter queue of `queue`; empty if it has none.
std::string dead_letter_queue_of(const std::string& queue, const metadata::QueuePolicies& policies);

// Returns all declared queues, each after its dead-letter queue. Fails if the result would not be valid. The plan
// points into `file`.
Result<std::vector<PlannedQueue>> plan_queues(const QueuesFile& file, const ExistingQueues& existing);
// Does the same for the topics, in the order of the file. They are applied after the queues.
Result<std::vector<PlannedTopic>> plan_topics(const QueuesFile& file, const ExistingQueues& existing);

}  // namespace quern::cli
