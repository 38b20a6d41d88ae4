// Writes and signs a request in any of the ways that SDKs do, and in some that forgers would.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "harness/workload/sqs/document.h"
#include "harness/workload/sqs/http_connection.h"
#include "harness/workload/sqs/session.h"
#include "system/base/prng.h"

namespace quern::harness::aws {

enum class Forgery : uint8_t {
    none,
    wrong_secret,
    unknown_key,
    too_old,
    too_new,
    expired_url,
    unsigned_target,
    unsigned_host,
    altered_body,
    smuggled,  // inside a request that has both a length and chunks
    edited,    // as ApiRequest::edit says, after signing
};

struct ApiRequest {
    std::string action{};
    Node parameters{};
    std::string queue{};  // goes into QueueUrl, or the path
    std::string_view service = "sqs";
    std::string trace{};        // the X-Amzn-Trace-Id that a message is to keep
    bool stores_trace = false;  // a message would keep any other X-Amzn-Trace-Id too

    // The rest is for invalid requests.
    std::optional<std::string> raw_body{};
    Forgery forgery = Forgery::none;
    std::pair<std::string, std::string> edit{};  // the first text is replaced by the second
};

// What all attempts of a call have in common.
struct Style {
    enum class Url : uint8_t { parameter, other_host, path, both };
    enum class Counter : uint8_t { standard, php, none };

    bool json = true;
    Url url = Url::parameter;
    Counter counter = Counter::standard;
    bool get = false;  // if the request is short enough
    bool presigned = false;
    bool plus_for_space = false;
    bool traced = false;  // a load balancer gives each attempt a trace header of its own
    bool chunked = false;
    bool expects_continue = false;
    bool closes = false;  // says "Connection: close"

    static Style draw(bool json, Prng& random);
};

struct Attempt {
    std::string_view invocation;  // empty: the request has none
    uint32_t number = 1;
    ClusterTime time;
    bool is_stored = false;  // an earlier attempt is known to have stored the messages, for good
};

// Returns the request as one write, or as two if it waits for "100 Continue".
HttpRequests write_request(const ApiRequest& request, const Style& style, const Attempt& attempt, Session& session);

}  // namespace quern::harness::aws
