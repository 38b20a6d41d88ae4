// The client token that makes a mutating request take effect once (thesis 6.3).
#pragma once

#include "system/base/ids.h"
#include "system/base/session/sdk_attempt.h"
#include "system/base/time.h"

namespace quern {

// `seq` counts up within the session; everything below `acked_below` will never be asked again.
// `expires` is stamped once by the client (from the cluster time it last saw, at most
// limits::request_horizon_ms_max ahead) and kept on retries: applied at a later cluster time, the
// command is refused as deadline_exceeded, so a late duplicate cannot outlive the memory of its first
// application.
struct Token {
    SessionId session;  // 0: no token
    uint64_t seq = 0;
    uint64_t acked_below = 0;
    ClusterTime expires = ClusterTime::never();
    // The session is one call of an AWS SDK, whose attempts each bring their own expiry. From lossless_level on, data
    // groups remember such calls apart from sessions (queue/sdk_calls.h).
    bool sdk_call = false;
    SdkAttempt attempt{};  // counts from evidence_level on

    // With one of these expiries an SDK call is never applied. It gets its first reply, or else not_found. After a
    // fence that found nothing, the queue refuses the call for as long as it remembers it.
    static constexpr ClusterTime lookup_expiry{1};
    static constexpr ClusterTime fence_expiry{2};
    bool only_looks_up() const { return sdk_call && (expires == lookup_expiry || expires == fence_expiry); }
    bool operator==(const Token&) const = default;
};

}  // namespace quern
