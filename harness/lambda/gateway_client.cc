#include "harness/lambda/gateway_client.h"

#include <fmt/format.h>

#include "harness/lambda/json.h"
#include "harness/lambda/text.h"
#include "system/base/quantity.h"

namespace quern::harness::lambda {

namespace {

using NodeType = aws::Node::Type;

constexpr int attempts_max = 3;
constexpr Duration retry_pause = Duration::milliseconds(50);
// Longer than the gateway holds a call.
constexpr Duration call_limit = Duration::seconds(15);
constexpr int64_t poll_wait_s = 10;

}  // namespace

GatewayClient::GatewayClient(os::OsEnv& env, Endpoint gateway, std::string access_key)
    : os_(env), env_(env.env()), gateway_(std::move(gateway)), access_key_(std::move(access_key)) {}

Result<SourceQueue> GatewayClient::find_queue(const std::string& name) {
    const Result<std::string> found = call("GetQueueUrl", aws::Node().add_text("QueueName", name), call_limit);
    if (!found) return fail(found.error());
    const std::string url = text_member(json_of(*found), "QueueUrl");
    aws::Node request;
    request.add_text("QueueUrl", url);
    request.add(NodeType::list, "AttributeNames").add_text("", "QueueArn").add_text("", "VisibilityTimeout");
    const Result<std::string> described = call("GetQueueAttributes", request, call_limit);
    if (!described) return fail(described.error());
    const Json response = json_of(*described);
    const Json& attributes = member(response, "Attributes");
    const Result<int64_t> visibility_ms = parse_duration(text_member(attributes, "VisibilityTimeout"));
    if (!visibility_ms) return fail(visibility_ms.error());
    return SourceQueue{url, text_member(attributes, "QueueArn"), Duration::milliseconds(*visibility_ms)};
}

Batch GatewayClient::receive(const SourceQueue& queue, uint32_t batch_size) {
    aws::Node request;
    request.add_text("QueueUrl", queue.url);
    request.add_number("MaxNumberOfMessages", batch_size).add_number("WaitTimeSeconds", poll_wait_s);
    request.add(NodeType::list, "MessageSystemAttributeNames").add_text("", "All");
    request.add(NodeType::list, "MessageAttributeNames").add_text("", "All");
    const Result<std::string> received = call("ReceiveMessage", request, Duration::seconds(poll_wait_s) + call_limit);
    if (received) return parse_batch(*received, queue.arn);
    pause(retry_pause);
    return {};
}

void GatewayClient::remove(const SourceQueue& queue, Messages messages) {
    for (int attempt = 1; attempt <= attempts_max && !messages.empty(); ++attempt) {
        aws::Node request;
        aws::Node& entries = request.add_text("QueueUrl", queue.url).add(NodeType::list, "Entries");
        for (const Message& message : messages)
            entries.add(NodeType::object, "").add_text("Id", message.id).add_text("ReceiptHandle", message.receipt);
        const Json response = json_of(call("DeleteMessageBatch", request, call_limit).value_or("{}"));
        std::erase_if(messages, [&response](const Message& message) {
            const Json& failed = member(response, "Failed");
            return std::none_of(failed.begin(), failed.end(), [&message](const Json& entry) {
                return text_member(entry, "Id") == message.id && member(entry, "SenderFault") != true;
            });
        });
    }
}

void GatewayClient::report(std::string_view verb, const std::string& text, const Messages& messages) {
    std::string path = fmt::format("/worker/{}/report/{}", access_key_, verb);
    for (const Message& message : messages)
        path += fmt::format("{}message={}", &message == &messages.front() ? '?' : '&', message.id);
    (void)post(path, "", text, call_limit);
}

Result<std::string> GatewayClient::call(std::string_view action, const aws::Node& parameters, Duration limit) {
    const std::string body = aws::to_json(parameters);
    const std::string invocation = fmt::format("{:016x}{:016x}", env_.entropy.next(), env_.entropy.next());
    for (int attempt = 1; attempt <= attempts_max; ++attempt) {
        if (attempt > 1) pause(retry_pause);
        const std::string headers = fmt::format(
            "Content-Type: application/x-amz-json-1.0\r\nX-Amz-Target: AmazonSQS.{}\r\n"
            "Authorization: AWS4-HMAC-SHA256 Credential={}/19700101/{}/sqs/aws4_request\r\n"
            "amz-sdk-invocation-id: {}\r\namz-sdk-request: attempt={}; max={}\r\n",
            action, access_key_, region, invocation, attempt, attempts_max);
        Result<aws::HttpResponse> response = post("/", headers, body, limit);
        if (!response || response->status >= 500 || response->status == 403) continue;  // 403 is throttling
        if (response->status == 200) return std::move(response->body);
        return fail(ErrorCode::not_found, one_line(text_member(json_of(response->body), "message")));
    }
    return fail(ErrorCode::io_failed, fmt::format("{} failed {} times", action, attempts_max));
}

Result<aws::HttpResponse> GatewayClient::post(std::string_view path, std::string_view headers, std::string_view body,
                                              Duration limit) {
    if (!connection_ || !connection_->is_reusable())
        connection_ = std::make_unique<aws::HttpConnection>(env_, gateway_);
    std::optional<Result<std::vector<aws::HttpResponse>>> responses;
    connection_->exchange({{fmt::format("POST {} HTTP/1.1\r\nHost: {}\r\n{}Content-Length: {}\r\n\r\n{}", path,
                                        gateway_.to_string(), headers, body.size(), body)}},
                          [&responses](Result<std::vector<aws::HttpResponse>> got) { responses = std::move(got); });
    os_.run_until([&responses] { return responses.has_value(); }, env_.clock.now() + limit);
    if (responses && *responses) return std::move((*responses)->front());
    connection_.reset();
    return responses ? fail(responses->error()) : fail(ErrorCode::timed_out);
}

void GatewayClient::pause(Duration length) {
    os_.run_until([] { return false; }, env_.clock.now() + length);
}

}  // namespace quern::harness::lambda
