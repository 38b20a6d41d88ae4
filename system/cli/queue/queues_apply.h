// Makes a cluster's queues and topics agree with a queues file. It never deletes anything, and never unsubscribes.
#pragma once

#include <functional>

#include "system/cli/queue/queues_plan.h"

namespace quern::cli {

// Sends a request and waits for the response. If the cluster refuses, returns its error.
using QueueRequester = std::function<Result<wire::Response>(wire::Request)>;

struct ApplyReport {
    std::vector<PlannedQueue> done;      // points into the file
    std::optional<Error> error;          // what stopped it after those
    std::vector<PlannedTopic> topics{};  // likewise, each with the subscriptions that are done

    bool empty() const { return done.empty() && topics.empty(); }
};

// Changes nothing unless the whole file fits the cluster's queues.
ApplyReport apply_queues(const QueuesFile& file, const QueueRequester& request, bool dry_run = false);

// Returns "2 created, 1 changed, 0 unchanged", which counts queues, topics and subscriptions.
std::string summary_of(const ApplyReport& report);

}  // namespace quern::cli
