// Reads and changes the simulated cluster's SQS and SNS responses, in all three formats that it writes.
#pragma once

#include <string>
#include <vector>

#include "harness/gateway/sqs_request.h"

namespace quern::harness::gateway {

// A received message, a sent one, or the result of a batch entry.
struct ResponseEntry {
    std::string id{};  // in a batch
    std::string message_id{};
    std::string receipt{};
    bool failed = false;
    std::string body{};
};

// The response must have status 200.
std::vector<ResponseEntry> read_response(const SqsRequest& request, const http::Response& response);

// Returns the response to a batch with these entries listed as failed by a fault of the server.
http::Response with_failed_entries(const SqsRequest& request, const http::Response& response,
                                   const std::vector<std::string>& ids, sqs::FaultKind kind);

http::Response empty_receive(const SqsRequest& request);

// The simulated network counts as encrypted, so the cluster writes queue URLs with https. This changes them to http.
void use_plain_urls(const SqsRequest& request, std::string& body);

// Adds to SentTimestamp and ApproximateFirstReceiveTimestamp in the response to a receive.
void shift_timestamps(std::string& body, int64_t by_ms);

}  // namespace quern::harness::gateway
