#include "system/client/send_error.h"

#include <fmt/format.h>

#include "system/base/duration_text.h"

namespace quern::client {

// Two refusals share invalid_argument, which every released client can read. Their limits tell them apart: a retention is
// at least a minute, far above the highest priority.
Error send_error(const queue::SendResult& result, std::string_view what) {
    Error error(result.error, std::string(what), result.limit, result.actual);
    if (result.error != ErrorCode::invalid_argument || result.limit < 0) return error;
    if (result.limit < limits::priority_levels_max) {
        error.detail += fmt::format(
            ": the queue has no such priority: it must be {}; standard queues get more with `quern queue set "
            "--priorities`",
            result.limit == 0 ? "0" : fmt::format("from 0 to {}", result.limit));
    } else {
        error.detail += fmt::format(
            ": it would expire before it is due, since its delay of {} is not shorter than the queue's retention of {}",
            typed_duration(result.actual), typed_duration(result.limit));
    }
    return error;
}

}  // namespace quern::client
