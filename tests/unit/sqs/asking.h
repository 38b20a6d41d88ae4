// Gives requests to an Exchange, and plays the cluster by hand.
#pragma once

#include <gtest/gtest.h>

#include "system/sqs/exchange.h"

namespace quern::sqs {

class Asking {
public:
    // An empty action means that `body` is a form.
    Asking(const std::string& action, std::string body, std::string_view path = "/", const char* service = "sqs") {
        const std::string target = "AmazonSQS." + action;
        http::Request request;
        request.path = path;
        request.body = std::move(body);
        if (!action.empty()) request.headers.push_back({"x-amz-target", target});
        exchange_.emplace(Caller{UserId(7), "team", "111122223333", "eu", service, "http://h"},
                          Envelope(request, "id"));
        step_ = exchange_->begin(request);
    }
    // `api` is null for SQS.
    Asking(const http::Request& request, Caller caller, const Api* api) {
        Envelope envelope(request, "id");
        envelope.api = api;
        step_ = exchange_.emplace(std::move(caller), std::move(envelope)).begin(request);
    }

    bool asks() const { return std::holds_alternative<wire::Request>(step_); }
    const wire::Request& request() const { return std::get<wire::Request>(step_); }
    template <typename Operation>
    const Operation& operation() const {
        return std::get<Operation>(request().operation);
    }
    BufferChain contents() const { return exchange_->contents(); }
    Asking& answer(wire::ResponseBody body) {
        wire::Response response;
        response.queue = QueueId(1);
        response.body = std::move(body);
        step_ = exchange_->resume(response);
        return *this;
    }
    Asking& refuse(Error error) {
        step_ = exchange_->resume(fail(std::move(error)));
        return *this;
    }

    const http::Response& response() const { return std::get<http::Response>(step_); }
    // Returns the status, the code of an error in JSON, and the body; or "asks".
    std::string outcome() const {
        if (asks()) return "asks";
        std::string text = std::to_string(response().status) + ' ';
        for (const auto& [name, value] : response().headers) text += name == "x-amzn-query-error" ? value + ' ' : "";
        return text + response().body;
    }

private:
    std::optional<Exchange> exchange_;
    Exchange::Step step_;
};

// Returns a JSON object with these members, for the queue "q".
inline std::string on_q(const std::string& members) { return R"({"QueueUrl":"q",)" + members + '}'; }

inline testing::AssertionResult says(const std::string& outcome, std::string_view text) {
    return outcome.find(text) != std::string::npos ? testing::AssertionSuccess()
                                                   : testing::AssertionFailure() << text << "\nis not in\n"
                                                                                 << outcome;
}

}  // namespace quern::sqs
