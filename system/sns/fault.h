// Errors as SNS reports them.
#pragma once

#include <string>
#include <string_view>

#include "system/sqs/fault.h"

namespace quern::sns {

using sqs::Checked;
using sqs::Fault;
using sqs::FaultInfo;
using sqs::FaultKind;

// The errors that several files need, or that stand for no kind of SQS.
namespace codes {
inline constexpr FaultInfo authorization_error{403, "AuthorizationError", {}};
inline constexpr FaultInfo batch_request_too_long{400, "BatchRequestTooLong", {}};
inline constexpr FaultInfo concurrent_access{400, "ConcurrentAccess", {}};
inline constexpr FaultInfo invalid_batch_entry_id{400, "InvalidBatchEntryId", {}};
inline constexpr FaultInfo invalid_parameter{400, "InvalidParameter", {}};
inline constexpr FaultInfo not_found{404, "NotFound", {}};
inline constexpr FaultInfo parameter_value_invalid{400, "ParameterValueInvalid", {}};
inline constexpr FaultInfo resource_not_found{404, "ResourceNotFound", {}};
inline constexpr FaultInfo subscription_limit_exceeded{403, "SubscriptionLimitExceeded", {}};
inline constexpr FaultInfo tag_limit_exceeded{400, "TagLimitExceeded", {}};
inline constexpr FaultInfo throttled{429, "Throttled", {}};
inline constexpr FaultInfo topic_limit_exceeded{403, "TopicLimitExceeded", {}};
inline constexpr FaultInfo validation_error{400, "ValidationError", {}};
}  // namespace codes

// `code` is one of those above. `native` is the cluster's own code, if the error is from there.
Fault fault_with(const FaultInfo& code, std::string message, ErrorCode native = ErrorCode::ok);
// "Invalid parameter: WHAT"
Fault invalid(std::string_view what, ErrorCode native = ErrorCode::ok);
// SNS says the same of an attribute when it is set alone and when it comes in a map, but then with a preface.
Fault among_attributes(Fault fault);
// For a parameter that asks for what SNS has and Quern has not.
Fault unsupported_parameter(std::string_view parameter, std::string_view what);

// Translates a fault of the code that SNS shares with SQS. One that has a code of SNS stays as it is.
Fault reworded(Fault fault);
// Translates an error of the cluster.
Fault translated(const Error& error);

}  // namespace quern::sns
