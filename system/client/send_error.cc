#include "system/client/send_error.h"

#include <fmt/format.h>

namespace quern::client {

namespace {

std::string span_text(int64_t ms) {
    constexpr std::pair<int64_t, const char*> units[] = {{86'400'000, "d"}, {3'600'000, "h"}, {1000, "s"}};
    for (const auto& [unit_ms, name] : units) {
        if (ms % unit_ms == 0) return fmt::format("{}{}", ms / unit_ms, name);
    }
    return fmt::format("{}ms", ms);
}

}  // namespace

// Two refusals share invalid_argument, which every released client can read. Their limits tell them apart: a retention is
// at least a minute, far above the highest priority.
Error send_error(const queue::SendResult& result, std::string_view what) {
    Error error(result.error, std::string(what), result.limit, result.actual);
    if (result.error != ErrorCode::invalid_argument || result.limit < 0) return error;
    if (result.limit < limits::priority_levels_max) {
        error.detail += ": the queue has no such priority; see --priorities of `quern queue set`";
    } else {
        error.detail += fmt::format(
            ": it would expire before it is due, since its delay of {} is not shorter than the queue's retention of {}",
            span_text(result.actual), span_text(result.limit));
    }
    return error;
}

}  // namespace quern::client
