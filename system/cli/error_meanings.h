// What each error code means, for `quern errors`.
#pragma once

#include "system/base/error.h"
#include "system/sqs/fault.h"

namespace quern::cli {

std::string_view meaning_of(ErrorCode code);
std::string_view meaning_of(sqs::FaultKind kind);

}  // namespace quern::cli
