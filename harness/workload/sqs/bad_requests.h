// Requests that a gateway must refuse, each with its documented error. They name only queues that do not exist, so one
// that passes validation fails with NonExistentQueue. Requests with values exactly at a limit expect just that.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "harness/workload/sqs/api_call.h"

namespace quern::harness::aws {

struct BadRequest {
    enum Flags : uint16_t {
        json_only = 1,
        query_only = 2,
        raw = 4,         // `parameters` is the body
        fifo = 8,        // it names a FIFO queue
        no_queue = 16,   // it has no QueueUrl, unless `parameters` has one
        entry = 32,      // as the entry of a batch it gets the same error
        presigned = 64,  // it is signed in its URL
        large = 128,     // it has about 1 MiB, so it is chosen less often
        sts = 256,       // it is signed for that service
    };

    std::string_view action;
    // The members of a JSON object. <N:TEXT> repeats a text N times, and <N,TEXT> does so with commas; # in it counts.
    // $ is an ARN up to the queue's name. A policy may be written as an object.
    std::string_view parameters;
    // An error code without "AWS.SimpleQueueService.", or the status of a plain-text response.
    std::string_view error;
    unsigned flags = 0;
    Forgery forgery = Forgery::none;
    std::string_view edit_from{};
    std::string_view edit_to{};

    bool exists_in(bool json) const { return (flags & (json ? query_only : json_only)) == 0; }
};

// Requests with invalid parameters, and requests that are badly signed or framed.
std::span<const BadRequest> invalid_requests();
std::span<const BadRequest> forged_requests();

const BadRequest& choose_bad_request(bool json, Prng& random);
// Also restricts the style to what the request needs.
std::unique_ptr<ApiCall> make_bad_request(const BadRequest& bad, const Session& session, Style& style, Prng& random);
// Returns a request that authenticates its connection, and that the gateway then refuses by itself.
std::unique_ptr<ApiCall> make_unknown_action();

}  // namespace quern::harness::aws
