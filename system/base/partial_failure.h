// Adapts the error of one request to a command whose other requests have taken effect.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "system/base/error.h"

namespace quern {

// The client appends this, followed by advice to retry, to the error of a request that timed out without effect.
constexpr std::string_view no_change_remark = "; nothing was changed";
constexpr std::string_view timeout_advice = "check that a majority of the nodes is running";

// Returns the error's text without that remark and its advice, which would be read as about the whole command.
inline std::string cause_of(const Error& error) { return error.detail.substr(0, error.detail.find(no_change_remark)); }

// Returns the command's error, with the advice that fits its code. Its outcome is unknown, because no outcome means
// "partly applied". Its text expresses no doubt: the caller knows whether there is any, and says so.
inline Error partial_failure(Error error) {
    const ErrorInfo& info = error_info(error.code);
    // Most codes whose usual outcome is unknown only warn that the request may have been applied.
    const bool has_advice = info.outcome == Outcome::not_applied || error.code == ErrorCode::io_failed;
    std::string_view advice = has_advice && !error.advises ? info.next_step : std::string_view();
    if (error.code == ErrorCode::timed_out) advice = timeout_advice;
    error.detail = cause_of(error);
    if (!advice.empty()) error.detail.append("; ").append(advice);
    return std::move(error).with_outcome(Outcome::unknown).with_advice();
}

}  // namespace quern
