// A call of the client library whose caller lets the world run until the answer is there.
#pragma once

#include <memory>
#include <optional>

#include "harness/workload/work_client.h"

namespace quern::harness {

inline wire::Request request_by_name(std::string queue, wire::Operation operation) {
    wire::Request request;
    request.queue_name = std::move(queue);
    request.operation = std::move(operation);
    return request;
}

class AwaitedCall {
public:
    // `client` must outlive this object.
    AwaitedCall(client::Client& client, wire::Request request, client::CallOptions options = {}) : client_(client) {
        auto keep = [answer = answer_](Result<wire::Response> response) {
            *answer = response ? std::move(*response) : wire::Response{};
            if (!response) (*answer)->error = response.error();
        };
        id_ = client.call(std::move(request), std::move(keep), options);
    }
    ~AwaitedCall() { client_.cancel(id_); }
    AwaitedCall(const AwaitedCall&) = delete;
    AwaitedCall& operator=(const AwaitedCall&) = delete;

    // Holds the answer once it has come. An error of the client itself is in its `error`, too.
    std::optional<wire::Response>& answer() { return *answer_; }

private:
    client::Client& client_;
    client::Client::CallId id_ = 0;
    // This is shared, since a call that was refused at once cannot be cancelled.
    std::shared_ptr<std::optional<wire::Response>> answer_ = std::make_shared<std::optional<wire::Response>>();
};

}  // namespace quern::harness
