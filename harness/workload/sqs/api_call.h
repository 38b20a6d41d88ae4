// One SQS request with the knowledge of how to check its responses and translate them into native ones.
#pragma once

#include <memory>
#include <optional>

#include "harness/workload/sqs/api_error.h"
#include "harness/workload/sqs/http_request.h"
#include "harness/workload/sqs/reader.h"
#include "harness/workload/sqs/session.h"
#include "harness/workload/sqs/sqs_client.h"

namespace quern::harness::aws {

class ApiCall {
public:
    virtual ~ApiCall() = default;

    // Takes the result of a 200. `into.response` is an empty success at first.
    virtual void on_result(const Reader& /*result*/, SqsResult& /*into*/) {}
    // Takes an error. `into.response` is its usual translation at first. Returns false for one that the gateway has no
    // reason to give to this request by itself; errors of the cluster are left to the checkers.
    virtual bool on_error(const ApiError& error, SqsResult& /*into*/) { return error.native != ErrorCode::ok; }

    // A retry has succeeded after an attempt that did too. `elapsed` has passed since that one began. Returns true if
    // the retry certainly had no effect of its own.
    virtual bool on_repeated(const wire::Response& /*first*/, SqsResult& /*retry*/, Duration /*elapsed*/) {
        return false;
    }

    ApiRequest request;
    bool has_result = true;
};

// Keeps the first violation.
inline void note(SqsDetails& details, std::string violation) {
    if (details.violation.empty()) details.violation = std::move(violation);
}

// Checks a response and translates it. `error` is set unless its status is 200.
SqsResult evaluate(ApiCall& call, const Style& style, const HttpResponse& response, Session& session,
                   std::optional<ApiError>& error);

// What the calls are made from. The session outlives them.
struct CallSource {
    const Operation& operation;
    const wire::Request& request;
    Session& session;
    Prng& random;
};

// message_calls.cc
bool can_express_send(std::string_view queue, const wire::SendRequest& send);
std::unique_ptr<ApiCall> make_send(const CallSource& source);
std::unique_ptr<ApiCall> make_receipts_call(const CallSource& source);
// receive_call.cc
std::unique_ptr<ApiCall> make_receive(const CallSource& source);
// attribute_calls.cc
bool can_express_attributes(const wire::Request& request);
std::unique_ptr<ApiCall> make_attributes_change(const CallSource& source);
std::unique_ptr<ApiCall> make_status(const CallSource& source);
// permission_calls.cc
std::unique_ptr<ApiCall> make_permission_call(const CallSource& source);
// Checks the policy that such calls have made, and returns its labels.
std::vector<std::string> read_permissions(const Reader& policy, std::string_view queue);
// queue_calls.cc
std::unique_ptr<ApiCall> make_queue_call(const CallSource& source);
std::unique_ptr<ApiCall> make_listing(const CallSource& source);
std::unique_ptr<ApiCall> make_caller_identity();
// move_task_calls.cc
std::unique_ptr<ApiCall> make_start_task(const CallSource& source);
std::unique_ptr<ApiCall> make_list_tasks(const std::string& queue, uint32_t count_max, Session& session);
// Uses the handle that the session has for this task, or else one that names no task.
std::unique_ptr<ApiCall> make_cancel_task(const std::string& queue, uint64_t id, Session& session);

}  // namespace quern::harness::aws
