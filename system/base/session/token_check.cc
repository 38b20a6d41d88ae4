#include "system/base/session/token_check.h"

#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"

namespace quern {

constexpr const char* beyond_horizon_text = "the token expires too far ahead, in milliseconds of cluster time";

std::optional<Error> check_token(const Token& token, ClusterTime now) {
    if (!token.session) return std::nullopt;
    if (token.acked_below > token.seq && !PLANTED(sessions_without_bound)) {
        return Error(ErrorCode::invalid_argument,
                     "the idempotency token's number is below acked_below, so its response was already received",
                     static_cast<int64_t>(token.acked_below), static_cast<int64_t>(token.seq))
            .with_outcome(Outcome::unknown);
    }
    const ClusterTime latest = now.plus_ms(limits::request_horizon_ms_max);
    if (token.expires == ClusterTime::never() || token.expires <= latest) return std::nullopt;
    if (PLANTED(expiry_beyond_horizon)) return std::nullopt;
    return Error(ErrorCode::invalid_argument, beyond_horizon_text, limits::request_horizon_ms_max,
                 token.expires.ms - now.ms);
}

bool is_beyond_horizon(const Error& error) {
    return error.code == ErrorCode::invalid_argument && error.detail == beyond_horizon_text;
}

}  // namespace quern
