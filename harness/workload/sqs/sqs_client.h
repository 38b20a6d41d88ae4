// A simulated AWS SDK (docs/testing/sqs-client.md). It performs a native request over SQS JSON or SQS Query, retries it
// as SDKs do, checks each response against the SQS API, and returns what a native client would have been told. It shares
// no code with system/sqs. Destroying it drops its calls without their callbacks.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/history/history.h"
#include "harness/workload/sqs/route.h"
#include "system/io/env.h"
#include "system/wire/client_messages.h"

namespace quern::harness {

struct SqsOptions {
    std::vector<Endpoint> endpoints;  // of the gateways
    std::string key_id;
    std::string secret;
    uint64_t seed = 0;
    Duration request_timeout = Duration::seconds(30);
    Duration attempt_timeout = Duration::seconds(2);
    // Decodes message IDs.
    std::function<ClusterId()> cluster{};
    // Counts the segments that were corrupted on their way to this client or to a gateway. HTTP has no checksum, so the
    // client hangs up after one, as TLS would.
    std::function<uint64_t()> corrupted{};
    // Returns the encoded attributes of the messages that have this body in standard queues. If it is set, some receives
    // ask for only some attributes; they check those, and report all.
    std::function<std::string(std::string_view body)> attributes_of{};
    // False if small limits may make the cluster forget a call. No attempt that may have taken effect is then retried.
    bool calls_are_remembered = true;
    // False if a group may forget an SDK call even while a gateway retries it, and so apply it twice. Calls for which
    // that matters then carry no invocation ID, which makes the gateway use a session of its own.
    bool identifies_all_calls = true;
    bool encrypted_disks = false;  // the cluster declares them
    std::string region{};          // empty: any, since the cluster has none
    bool is_home_region = true;
    bool forks = true;  // some calls share an invocation ID, which needs evidence_level
    SqsRoute route{};
    // Other accounts use the queues under any policy, so SenderId and Policy cannot be checked here.
    bool shares_queues = false;
    // AddPermission and RemovePermission get late retries, too. The catalogue remembers a call only for seconds.
    bool retries_permissions_late = false;
};

struct SqsResult {
    Result<wire::Response> response;
    SqsDetails details;
    std::vector<std::string> names;  // status: the permission labels
};

struct LateRetry {
    bool is_in_doubt = false;  // an attempt got no definite response, and may still arrive
    std::string violation{};   // how the response differs from the first; empty if it does not
};

class SqsClient {
public:
    SqsClient(Env& env, SqsOptions options);
    ~SqsClient();

    // True if SQS has this call, with exactly these parameters.
    static bool can_express(const Operation& operation, const wire::Request& request);
    // A call ends within this time, including its retries and its wait for messages.
    static Duration time_limit(const SqsOptions& options, const Operation& operation);

    // Copies what it needs. `operation.protocol` chooses the protocol, and `variant` all else that the request leaves
    // open: single or batch action, framing, impatience, which bad request. `done` runs from the loop.
    //
    // If `on_late_retry` is set, a send or purge that has succeeded may be retried up to 40 s after `done`, as if its
    // response had been lost. That must change nothing; the callback is told how each retry ends. Pass it only if the
    // queue is not deleted before settle().
    void call(const Operation& operation, const wire::Request& request, uint64_t variant,
              Callback<void(SqsResult)> done, Callback<void(LateRetry)> on_late_retry = {});
    // Sends the pending late retries now. From then on the client causes no delays or retries of its own.
    void settle();

private:
    class Impl;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quern::harness
