// Errors that follow from a request and the state of its queue, as opposed to those that faults cause.
#pragma once

#include <algorithm>

#include "harness/history/history.h"

namespace quern::harness {

// True for the errors whose causes check_application_errors() checks.
inline bool is_application_error(ErrorCode code) {
    switch (code) {
        case ErrorCode::not_found:
        case ErrorCode::already_exists:
        case ErrorCode::queue_does_not_exist:
        case ErrorCode::queue_already_exists:
        case ErrorCode::invalid_name:
        case ErrorCode::invalid_attribute:
        case ErrorCode::invalid_argument:
        case ErrorCode::message_too_large:
        case ErrorCode::batch_too_large:
        case ErrorCode::batch_empty:
        case ErrorCode::queue_full:
        case ErrorCode::over_limit:
        case ErrorCode::receipt_invalid:
        case ErrorCode::receipt_stale:
        case ErrorCode::queue_paused:
        case ErrorCode::queue_changed:
        case ErrorCode::access_denied: return true;
        default: return false;
    }
}

// True if the gateway may have rejected every entry by itself, without looking at the queue or the user's grants.
inline bool has_only_malformed_receipts(const Operation& op) {
    const auto malformed = [](const ReceiptUse& use) { return use.result == ErrorCode::receipt_invalid; };
    return op.is_sqs() && !op.receipts.empty() && std::ranges::all_of(op.receipts, malformed);
}

}  // namespace quern::harness
