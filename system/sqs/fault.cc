#include "system/sqs/fault.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"

namespace quern::sqs {

namespace {

FaultKind kind_of(const Error& error) {
    // SDKs repeat a request after this, which is right if its outcome is not known.
    if (error.outcome == Outcome::unknown) return FaultKind::internal_failure;
    switch (error.code) {
        case ErrorCode::queue_does_not_exist: return FaultKind::queue_does_not_exist;
        case ErrorCode::queue_already_exists: return FaultKind::queue_name_exists;
        case ErrorCode::invalid_attribute: return FaultKind::invalid_attribute_value;
        case ErrorCode::invalid_name:
        case ErrorCode::invalid_argument:
        case ErrorCode::message_too_large:
        case ErrorCode::batch_too_large:
        case ErrorCode::frame_too_large: return FaultKind::invalid_parameter_value;
        case ErrorCode::queue_full:
        case ErrorCode::over_limit: return FaultKind::over_limit;
        case ErrorCode::receipt_invalid: return FaultKind::receipt_handle_is_invalid;
        case ErrorCode::unauthenticated: return FaultKind::signature_does_not_match;
        case ErrorCode::access_denied: return FaultKind::access_denied;
        case ErrorCode::overloaded: return FaultKind::request_throttled;
        case ErrorCode::unsupported_operation: return FaultKind::unsupported_operation;
        default: return FaultKind::service_unavailable;
    }
}

}  // namespace

FaultInfo fault_info(FaultKind kind) {
#define QUERN_QUERY(name) "AWS.SimpleQueueService." name
#define QUERN_MODEL(name) "com.amazonaws.sqs#" name
#define QUERN_COMMON(name) "com.amazon.coral.service#" name
#define QUERN_BOTH(name) \
    { 400, QUERN_QUERY(name), QUERN_MODEL(name) }
#define QUERN_PLAIN(status, name) \
    { status, name, QUERN_MODEL(name) }
    using enum FaultKind;
    switch (kind) {
        case access_denied: return {403, "AccessDenied", QUERN_COMMON("AccessDeniedException")};
        case batch_entry_ids_not_distinct: return QUERN_BOTH("BatchEntryIdsNotDistinct");
        case batch_request_too_long: return QUERN_BOTH("BatchRequestTooLong");
        case empty_batch_request: return QUERN_BOTH("EmptyBatchRequest");
        case incomplete_signature: return {400, "IncompleteSignature", QUERN_COMMON("IncompleteSignatureException")};
        case internal_failure: break;
        case invalid_action: return {400, "InvalidAction", QUERN_COMMON("UnknownOperationException")};
        case invalid_attribute_name: return QUERN_PLAIN(400, "InvalidAttributeName");
        case invalid_attribute_value: return QUERN_PLAIN(400, "InvalidAttributeValue");
        case invalid_batch_entry_id: return QUERN_BOTH("InvalidBatchEntryId");
        case invalid_message_contents: return QUERN_PLAIN(400, "InvalidMessageContents");
        case invalid_parameter_value:
            return {400, "InvalidParameterValue", QUERN_COMMON("InvalidParameterValueException")};
        case malformed_query_string: return {400, "MalformedQueryString", QUERN_COMMON("SerializationException")};
        case missing_authentication_token:
            return {403, "MissingAuthenticationToken", QUERN_COMMON("MissingAuthenticationTokenException")};
        case missing_parameter: return {400, "MissingParameter", QUERN_COMMON("MissingRequiredParameterException")};
        case over_limit: return QUERN_PLAIN(403, "OverLimit");
        case queue_deleted_recently: return QUERN_BOTH("QueueDeletedRecently");
        case queue_does_not_exist: return {400, QUERN_QUERY("NonExistentQueue"), QUERN_MODEL("QueueDoesNotExist")};
        case queue_name_exists: return {400, "QueueAlreadyExists", QUERN_MODEL("QueueNameExists")};
        case receipt_handle_is_invalid: return QUERN_PLAIN(400, "ReceiptHandleIsInvalid");
        case request_throttled: return QUERN_PLAIN(403, "RequestThrottled");
        case resource_not_found: return QUERN_PLAIN(404, "ResourceNotFoundException");
        case serialization: return {400, "MalformedInput", QUERN_COMMON("SerializationException")};
        case service_unavailable: return {503, "ServiceUnavailable", QUERN_COMMON("ServiceUnavailableException")};
        case signature_does_not_match: return {403, "SignatureDoesNotMatch", QUERN_COMMON("InvalidSignatureException")};
        case too_many_entries_in_batch_request: return QUERN_BOTH("TooManyEntriesInBatchRequest");
        case unknown_operation: return {404, "UnknownOperationException", QUERN_COMMON("UnknownOperationException")};
        case unsupported_operation: return QUERN_BOTH("UnsupportedOperation");
    }
    return {500, "InternalFailure", QUERN_COMMON("InternalFailure")};
#undef QUERN_QUERY
#undef QUERN_MODEL
#undef QUERN_COMMON
#undef QUERN_BOTH
#undef QUERN_PLAIN
}

Fault invalid_value(std::string_view parameter, std::string_view value, std::string_view reason) {
    return {FaultKind::invalid_parameter_value,
            fmt::format("Value {} for parameter {} is invalid. Reason: {}", printable(value), parameter, reason)};
}

Fault unsupported(std::string_view what) {
    return {FaultKind::unsupported_operation, fmt::format("This version of Quern does not support {}.", what)};
}

Fault invalid_attribute(std::string_view name, std::string_view reason) {
    return {FaultKind::invalid_attribute_value,
            fmt::format("Invalid value for the parameter {}.{}{}", name, reason.empty() ? "" : " Reason: ", reason)};
}

Fault not_served(std::string_view service) {
    std::string name = printable(service);
    for (char& c : name) c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
    return {FaultKind::invalid_action,
            fmt::format("{0} is not served here: this endpoint serves only SQS and SNS, and the request is signed for "
                        "'{1}'. If AWS_ENDPOINT_URL sends {0} calls here, set AWS_ENDPOINT_URL_SQS and "
                        "AWS_ENDPOINT_URL_SNS instead.",
                        name, printable(service))};
}

Fault fault_of(const Error& error) {
    Fault fault{kind_of(error), printable(error.to_string(), 1000), error.code, error.outcome};
    if (fault.kind == FaultKind::queue_does_not_exist) fault.message = "The specified queue does not exist.";
    if (fault.kind == FaultKind::unsupported_operation) fault.message = printable(error.detail, 1000) + '.';
    if (error.code == ErrorCode::message_too_large) {
        fault.message = fmt::format(
            "One or more parameters are invalid. Reason: Message must be shorter than {} bytes.", error.limit);
    }
    return fault;
}

}  // namespace quern::sqs
