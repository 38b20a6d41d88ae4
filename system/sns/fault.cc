#include "system/sns/fault.h"

#include <fmt/format.h>

#include "system/base/telemetry/log.h"

namespace quern::sns {

namespace {

constexpr std::string_view invalid_preface = "Invalid parameter: ";

constexpr FaultInfo batch_entry_ids_not_distinct{400, "BatchEntryIdsNotDistinct", {}};
constexpr FaultInfo empty_batch_request{400, "EmptyBatchRequest", {}};
constexpr FaultInfo internal_error{500, "InternalError", {}};
constexpr FaultInfo too_many_entries{400, "TooManyEntriesInBatchRequest", {}};

}  // namespace

Fault fault_with(const FaultInfo& code, std::string message, ErrorCode native) {
    return {FaultKind::invalid_parameter_value, std::move(message), native, Outcome::not_applied, &code};
}

Fault invalid(std::string_view what, ErrorCode native) {
    return fault_with(codes::invalid_parameter, std::string(invalid_preface).append(what), native);
}

Fault among_attributes(Fault fault) {
    if (fault.message.starts_with(invalid_preface)) fault.message.insert(invalid_preface.size(), "Attributes Reason: ");
    return fault;
}

Fault unsupported_parameter(std::string_view parameter, std::string_view what) {
    return invalid(fmt::format("{} Reason: Quern does not support {}", parameter, what));
}

Fault reworded(Fault fault) {
    if (fault.own != nullptr) return fault;
    const auto as = [&fault](const FaultInfo& code, std::string_view message = {}) {
        fault.own = &code;
        if (!message.empty()) fault.message = message;
        return std::move(fault);
    };
    switch (fault.kind) {
        case FaultKind::access_denied: return as(codes::authorization_error);
        case FaultKind::internal_failure: return as(internal_error);
        case FaultKind::request_throttled: return as(codes::throttled);
        case FaultKind::queue_does_not_exist: return as(codes::not_found, "Topic does not exist");
        case FaultKind::empty_batch_request:
            return as(empty_batch_request, "The batch request doesn't contain any entries.");
        case FaultKind::too_many_entries_in_batch_request:
            return as(too_many_entries, "The batch request contains more entries than permissible.");
        case FaultKind::batch_entry_ids_not_distinct:
            return as(batch_entry_ids_not_distinct, "Two or more batch entries in the request have the same Id.");
        case FaultKind::invalid_attribute_name:
        case FaultKind::invalid_attribute_value:
        case FaultKind::invalid_parameter_value:
        case FaultKind::missing_parameter:
        case FaultKind::over_limit:
        case FaultKind::queue_name_exists:
        case FaultKind::unsupported_operation:
            fault.message.insert(0, invalid_preface);
            return as(codes::invalid_parameter);
        default: return fault;  // all services of AWS have the others
    }
}

Fault translated(const Error& error) {
    Fault fault = sqs::fault_of(error);
    if (error.outcome == Outcome::unknown) return reworded(std::move(fault));
    if (error.code == ErrorCode::message_too_large) return invalid("Message too long", error.code);
    if (error.code == ErrorCode::queue_full) fault.kind = FaultKind::request_throttled;
    // The usual advice for these is about queues.
    if (error.code == ErrorCode::queue_paused)
        fault.message = "The topic is paused (queue_paused); resume it with `quern topic resume`.";
    constexpr std::string_view of_queue = "the queue's";
    for (size_t at = 0;
         error.code == ErrorCode::access_denied && (at = fault.message.find(of_queue, at)) != std::string::npos;) {
        fault.message.replace(at, of_queue.size(), "the topic's");
    }
    if (error.code == ErrorCode::invalid_argument && error.limit < 0) fault.message = printable(error.detail, 1000);
    return reworded(std::move(fault));
}

}  // namespace quern::sns
