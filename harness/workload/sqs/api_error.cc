#include "harness/workload/sqs/api_error.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace quern::harness::aws {

namespace {

constexpr ErrorCode invalid = ErrorCode::invalid_argument;
constexpr auto error_kinds = std::to_array<ErrorKind>({
    {"AWS.SimpleQueueService.BatchEntryIdsNotDistinct", 400, "BatchEntryIdsNotDistinct", invalid},
    {"AWS.SimpleQueueService.BatchRequestTooLong", 400, "BatchRequestTooLong", ErrorCode::batch_too_large},
    {"AWS.SimpleQueueService.EmptyBatchRequest", 400, "EmptyBatchRequest", ErrorCode::batch_empty},
    {"AWS.SimpleQueueService.InvalidBatchEntryId", 400, "InvalidBatchEntryId", invalid},
    {"AWS.SimpleQueueService.NonExistentQueue", 400, "QueueDoesNotExist", ErrorCode::queue_does_not_exist},
    {"AWS.SimpleQueueService.QueueDeletedRecently", 400, "QueueDeletedRecently", ErrorCode::queue_does_not_exist},
    {"AWS.SimpleQueueService.TooManyEntriesInBatchRequest", 400, "TooManyEntriesInBatchRequest", invalid},
    {"AWS.SimpleQueueService.UnsupportedOperation", 400, "UnsupportedOperation", ErrorCode::unsupported_operation},
    {"AccessDenied", 403, "AccessDeniedException", ErrorCode::access_denied},
    {"IncompleteSignature", 400, "IncompleteSignatureException", ErrorCode::unauthenticated},
    {"InternalFailure", 500, "InternalFailure", ErrorCode::outcome_unknown},
    {"InvalidAction", 400, "UnknownOperationException", ErrorCode::unsupported_operation},
    {"InvalidAttributeName", 400, "InvalidAttributeName", ErrorCode::invalid_attribute},
    {"InvalidAttributeValue", 400, "InvalidAttributeValue", ErrorCode::invalid_attribute},
    {"InvalidMessageContents", 400, "InvalidMessageContents", invalid},
    {"InvalidParameterValue", 400, "InvalidParameterValueException", invalid},
    {"MalformedInput", 400, "SerializationException", invalid},
    {"MalformedQueryString", 400, "SerializationException", invalid},
    {"MissingAuthenticationToken", 403, "MissingAuthenticationTokenException", ErrorCode::unauthenticated},
    {"MissingParameter", 400, "MissingRequiredParameterException", invalid},
    {"OverLimit", 403, "OverLimit", ErrorCode::over_limit},
    {"QueueAlreadyExists", 400, "QueueNameExists", ErrorCode::queue_already_exists},
    {"ReceiptHandleIsInvalid", 400, "ReceiptHandleIsInvalid", ErrorCode::receipt_invalid},
    {"RequestThrottled", 403, "RequestThrottled", ErrorCode::overloaded},
    {"ResourceNotFoundException", 404, "ResourceNotFoundException", ErrorCode::not_found},
    {"ServiceUnavailable", 503, "ServiceUnavailableException", ErrorCode::unavailable},
    {"SignatureDoesNotMatch", 403, "InvalidSignatureException", ErrorCode::unauthenticated},
    {"UnknownOperationException", 404, "UnknownOperationException", ErrorCode::unsupported_operation},
});

// SNS has no JSON protocol. `type` is the SQS code in whose place each of these stands.
constexpr auto sns_error_kinds = std::to_array<ErrorKind>({
    {"AuthorizationError", 403, "AccessDenied", ErrorCode::access_denied},
    {"InternalError", 500, "InternalFailure", ErrorCode::outcome_unknown},
    {"InvalidParameter", 400, "InvalidParameterValue", invalid},
    {"InvalidParameter", 400, "AWS.SimpleQueueService.UnsupportedOperation", invalid},
    {"NotFound", 404, "AWS.SimpleQueueService.NonExistentQueue", ErrorCode::queue_does_not_exist},
    {"ParameterValueInvalid", 400, {}, invalid},
    {"Throttled", 429, "RequestThrottled", ErrorCode::overloaded},
    {"Throttled", 429, "OverLimit", ErrorCode::overloaded},
});

ErrorCode native_code_of(const ApiError& error) {
    if (error.native != ErrorCode::ok) return error.native;
    if (error.code.empty()) {
        return error.status == 503   ? ErrorCode::overloaded
               : error.status == 408 ? ErrorCode::timed_out
                                     : ErrorCode::protocol_error;
    }
    for (const bool of_sns : {false, true}) {
        if (const ErrorKind* kind = find_error_kind(error.code, of_sns)) return kind->native;
    }
    return ErrorCode::protocol_error;
}

}  // namespace

bool ApiError::refuses_signature() const {
    return native == ErrorCode::ok && native_code_of(*this) == ErrorCode::unauthenticated;
}

bool ApiError::is_transient() const {
    const ErrorCode cause = native_code_of(*this);
    const bool is_throttled = code == "RequestThrottled" || (code == "Throttled" && cause != ErrorCode::queue_full);
    const bool sdk_retries = status >= 500 || status == 408 || is_throttled;
    return sdk_retries && (error_info(cause).retryable || cause == ErrorCode::queue_changed);
}

Error ApiError::to_native() const { return Error(native_code_of(*this), message).with_outcome(outcome); }

std::string ApiError::to_string() const { return fmt::format("{} {} ({:.300})", status, code, message); }

const ErrorKind* find_error_kind(std::string_view code, bool of_sns) {
    if (of_sns) {
        const auto* own = std::ranges::find(sns_error_kinds, code, &ErrorKind::code);
        if (own != sns_error_kinds.end()) return own;
        if (std::ranges::count(sns_error_kinds, code, &ErrorKind::type) > 0) return nullptr;
    }
    const auto* found = std::ranges::find(error_kinds, code, &ErrorKind::code);
    return found == error_kinds.end() ? nullptr : found;
}

std::string_view code_for(ErrorCode native, Outcome outcome, bool of_sns) {
    if (of_sns) {
        const std::string_view of_sqs = code_for(native, outcome);
        const auto* own = std::ranges::find(sns_error_kinds, of_sqs, &ErrorKind::type);
        return own == sns_error_kinds.end() ? of_sqs : own->code;
    }
    if (outcome == Outcome::unknown) return "InternalFailure";
    switch (native) {
        case ErrorCode::access_denied: return "AccessDenied";
        case ErrorCode::batch_too_large:
        case ErrorCode::frame_too_large:
        case ErrorCode::invalid_argument:
        case ErrorCode::invalid_name:
        case ErrorCode::message_too_large:
        case ErrorCode::receipt_stale: return "InvalidParameterValue";
        case ErrorCode::invalid_attribute: return "InvalidAttributeValue";
        case ErrorCode::over_limit:
        case ErrorCode::queue_full: return "OverLimit";
        case ErrorCode::overloaded: return "RequestThrottled";
        case ErrorCode::queue_already_exists: return "QueueAlreadyExists";
        case ErrorCode::queue_does_not_exist: return "AWS.SimpleQueueService.NonExistentQueue";
        case ErrorCode::receipt_invalid: return "ReceiptHandleIsInvalid";
        case ErrorCode::unauthenticated: return "SignatureDoesNotMatch";
        case ErrorCode::unsupported_operation: return "AWS.SimpleQueueService.UnsupportedOperation";
        default: return "ServiceUnavailable";
    }
}

ApiError read_entry_error(const Reader& entry, bool of_sns) {
    ApiError error{0, std::string(entry.text("Code")), std::string(entry.text("Message"))};
    const ErrorKind* kind = find_error_kind(error.code, of_sns);
    if (entry.expect(kind != nullptr, "a batch entry has an undocumented error code")) error.status = kind->status;
    entry.expect(entry.flag("SenderFault") == (error.status < 500), "SenderFault does not fit the entry's error code");
    entry.expect(!error.message.empty(), "a batch entry's error has no message");
    return error;
}

}  // namespace quern::harness::aws
