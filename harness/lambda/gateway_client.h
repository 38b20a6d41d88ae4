// The event source's calls to the gateway. Each runs the loop until it has ended.
#pragma once

#include <memory>

#include "harness/lambda/batch.h"
#include "harness/workload/sqs/document.h"
#include "harness/workload/sqs/http_connection.h"
#include "system/os/os_env.h"

namespace quern::harness::lambda {

struct SourceQueue {
    std::string url;
    std::string arn;
    Duration visibility;
};

class GatewayClient {
public:
    // `access_key` identifies the worker. The gateway checks no signature.
    GatewayClient(os::OsEnv& env, Endpoint gateway, std::string access_key);

    // The error not_found means that there is no such queue.
    Result<SourceQueue> find_queue(const std::string& name);
    // A long poll. The batch is empty after an error.
    Batch receive(const SourceQueue& queue, uint32_t batch_size);
    // Gives up after a few attempts; the messages are then delivered again.
    void remove(const SourceQueue& queue, Messages messages);

    // See gateway/worker_reports.h. Errors are ignored.
    void report(std::string_view verb, const std::string& text = "", const Messages& messages = {});

private:
    // Retries as an SDK does, and returns the response's body.
    Result<std::string> call(std::string_view action, const aws::Node& parameters, Duration limit);
    Result<aws::HttpResponse> post(std::string_view path, std::string_view headers, std::string_view body,
                                   Duration limit);
    void pause(Duration length);

    os::OsEnv& os_;
    Env env_;
    const Endpoint gateway_;
    const std::string access_key_;
    std::unique_ptr<aws::HttpConnection> connection_;
};

}  // namespace quern::harness::lambda
