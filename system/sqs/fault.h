// Errors as SQS reports them. SDKs choose their exception by the code, and decide by code and status whether they ask
// again.
#pragma once

#include <string>
#include <string_view>

#include "system/base/result.h"

namespace quern::sqs {

enum class FaultKind : uint8_t {
    access_denied,
    batch_entry_ids_not_distinct,
    batch_request_too_long,
    empty_batch_request,
    incomplete_signature,
    internal_failure,
    invalid_action,
    invalid_attribute_name,
    invalid_attribute_value,
    invalid_batch_entry_id,
    invalid_message_contents,
    invalid_parameter_value,
    malformed_query_string,
    missing_authentication_token,
    missing_parameter,
    over_limit,
    queue_deleted_recently,
    queue_does_not_exist,
    queue_name_exists,
    receipt_handle_is_invalid,
    request_throttled,
    resource_not_found,
    serialization,
    service_unavailable,
    signature_does_not_match,
    too_many_entries_in_batch_request,
    unknown_operation,
    unsupported_operation,  // stays the last
};
constexpr uint8_t fault_kinds = static_cast<uint8_t>(FaultKind::unsupported_operation) + 1;

struct FaultInfo {
    int status;
    std::string_view code;  // of the Query protocol
    std::string_view type;  // of the JSON protocol
    bool of_sender() const { return status < 500; }
};
FaultInfo fault_info(FaultKind kind);

struct Fault {
    FaultKind kind;
    std::string message;               // what it quotes from a request has passed through printable()
    ErrorCode native = ErrorCode::ok;  // the cluster's own code, if the error is from there
    Outcome outcome = Outcome::not_applied;
    const FaultInfo* own = nullptr;  // static: the code and status of another API (api.h)

    FaultInfo info() const { return own != nullptr ? *own : fault_info(kind); }
};

template <typename T>
using Checked = tl::expected<T, Fault>;
inline tl::unexpected<Fault> refuse(FaultKind kind, std::string message) {
    return tl::unexpected(Fault{kind, std::move(message)});
}

// "Value V for parameter P is invalid. Reason: R"
Fault invalid_value(std::string_view parameter, std::string_view value, std::string_view reason);
// For what SQS has and Quern has not.
Fault unsupported(std::string_view what);
// "Invalid value for the parameter N. Reason: R"
Fault invalid_attribute(std::string_view name, std::string_view reason = {});
// For a request that is signed for another service of AWS, such as "s3".
Fault not_served(std::string_view service);
// Translates an error of the cluster.
Fault fault_of(const Error& error);

}  // namespace quern::sqs
