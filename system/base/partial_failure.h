// Adapts the error of one request to a command whose other requests have taken effect.
#pragma once

#include <string>
#include <string_view>

#include "system/base/error.h"

namespace quern {

// The client appends this, followed by advice to retry, to the error of a request that timed out without effect.
constexpr std::string_view no_change_remark = "; nothing was changed";

// Returns the error's text without that remark and its advice, which would be read as about the whole command.
inline std::string cause_of(const Error& error) { return error.detail.substr(0, error.detail.find(no_change_remark)); }

}  // namespace quern
