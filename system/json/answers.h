// The cluster's answers as JSON. `quern --json` and the console both use these, so they cannot disagree.
#pragma once

#include <nlohmann/json.hpp>

#include "system/json/texts.h"

namespace quern::json {

using Json = nlohmann::ordered_json;

// Returns one line. Bytes that are no UTF-8 are replaced.
std::string text_of(const Json& value);

// {"error": {"code", "outcome", "retryable", "message", "limit", "actual"}}
Json of_error(const Error& error);
// With `status` it has the counters, too.
Json of_queue(const metadata::QueueRecord& record, const wire::QueueStatusResponse* status);
Json of_message(const wire::ReceivedMessage& message, QueueId queue, bool with_receipt);
Json of_findings(const std::vector<queue::Finding>& findings);
Json of_redrives(const std::vector<queue::Redrive>& redrives);
Json of_grants(const std::vector<metadata::Grant>& grants);
Json of_users(const wire::ListUsersResponse& list);
Json of_new_key(const std::string& user, const wire::CreateUserResponse& created);

// cluster.cc
// Has all nodes and groups; with an observation also the sentence and the problems.
Json of_status(const wire::ClusterStatusResponse& status);
// What `quern top` and the console show of an observation. It has the nodes and groups that matter most, and takes less
// than 64 KiB however large the cluster is.
Json of_live(const wire::ClusterStatusResponse& status);
Json of_event(const metadata::Event& event);

}  // namespace quern::json
