// Checks a token, whatever it is used for. Leaders do this before they propose its command, so that the client gets the
// reason at once and the log stays free of it.
#pragma once

#include <optional>

#include "system/base/error.h"
#include "system/base/session/token.h"

namespace quern {

// Returns invalid_argument if the token acknowledges itself, or expires later than the horizon allows from `now` on (a
// token may also never expire). There is no allowance for clocks that differ, since the table of sessions guards against
// copies of a token only up to the horizon. Clients leave that room themselves.
std::optional<Error> check_token(const Token& token, ClusterTime now);
// True for its refusal of a late expiry, which shows that the client's idea of cluster time is ahead.
bool is_beyond_horizon(const Error& error);

}  // namespace quern
