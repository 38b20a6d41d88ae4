// Takes a request of SQS through all its steps, for the targets of both protocols. Whatever it is, the response is text
// that the client can read, and the cluster is asked nothing that it would take for an attack.
#pragma once

#include <cstdlib>

#include "system/sqs/exchange.h"

namespace quern::fuzz {

// Returns an answer of the right kind, with results that differ.
inline wire::Response answer_to(const wire::Request& request) {
    const wire::Encoded encoded = wire::encode(request);
    BufferChain whole(encoded.head);
    whole.append(encoded.attachments);
    if (!wire::decode_request(whole.flatten(), static_cast<uint32_t>(encoded.head.size()))) std::abort();
    wire::Response response;
    if (const auto* send = std::get_if<wire::SendRequest>(&request.operation)) {
        std::vector<queue::SendResult> results(send->entries.size());
        if (results.size() > 1) results[1].error = ErrorCode::queue_full;
        response.body = wire::SendResponse{results};
    } else if (const auto* deletion = std::get_if<wire::DeleteRequest>(&request.operation)) {
        response.body = wire::DeleteResponse{std::vector(deletion->receipts.size(), ErrorCode::receipt_invalid)};
    } else if (const auto* change = std::get_if<wire::ChangeVisibilityRequest>(&request.operation)) {
        response.body = wire::ChangeVisibilityResponse{std::vector(change->entries.size(), ErrorCode::receipt_stale)};
    } else if (std::holds_alternative<wire::ReceiveRequest>(request.operation)) {
        wire::ReceivedMessage message;
        message.content = Buffer::copy_of(std::string_view("\xff\1\0\0\1\0\0av", 9));
        message.body_bytes = 1;
        response.body = wire::ReceiveResponse{{message}};
    } else if (std::holds_alternative<wire::CreateQueueRequest>(request.operation)) {
        response.error = Error(ErrorCode::queue_already_exists);
    } else if (std::holds_alternative<wire::ListQueuesRequest>(request.operation)) {
        response.body = wire::ListQueuesResponse{{"q"}, true, {}, {}};
    } else if (std::holds_alternative<wire::SetAttributesRequest>(request.operation)) {
        response.body = wire::QueueResponse{};
    } else if (std::holds_alternative<wire::StartRedriveRequest>(request.operation)) {
        response.body = wire::RedriveResponse{};
    } else {
        response.body = wire::QueueStatusResponse{};
    }
    return response;
}

// Returns the body of the response.
inline std::string exchange_all(const http::Request& request, const sqs::Api* api = nullptr,
                                wire::Response (*cluster)(const wire::Request&) = answer_to) {
    sqs::Envelope envelope(request, "id");
    envelope.api = api;
    sqs::Exchange exchange({UserId(1), "u", "000000000000", "r", api != nullptr ? "sns" : "sqs", "http://h"}, envelope);
    sqs::Exchange::Step step = exchange.begin(request);
    for (int asked = 0; std::holds_alternative<wire::Request>(step); ++asked) {
        if (asked == 4) std::abort();  // StartMessageMoveTask asks most often
        step = exchange.resume(cluster(std::get<wire::Request>(step)));
    }
    std::string& body = std::get<http::Response>(step).body;
    if (!sqs::is_text(body)) std::abort();
    return std::move(body);
}

}  // namespace quern::fuzz
