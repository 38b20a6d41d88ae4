// How a client behaves. For every bound it says what happens there.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "system/base/ids.h"
#include "system/base/limits.h"
#include "system/base/session/sdk_attempt.h"
#include "system/base/time.h"
#include "system/io/network.h"

namespace quern::client {

struct Options {
    std::vector<Endpoint> endpoints;  // client ports of balancers; at least one
    std::string key_id;
    std::string secret;
    std::string software = "quern-client";
    // How long a call may take, unless CallOptions::timeout is set. The wait of a long poll comes on top.
    Duration request_timeout = Duration::seconds(30);
    // How long one attempt may take before another endpoint is tried. Doubled each time that all endpoints have used it
    // up.
    Duration attempt_timeout = Duration::seconds(5);
    // How long to wait between attempts. It doubles from min to max, and a random part of up to half is left out.
    // The pauses between attempts to connect also stop doubling at max.
    Duration backoff_min = Duration::milliseconds(10);
    Duration backoff_max = Duration::seconds(1);
    // How much may be under way. Beyond either bound a call fails with overloaded, not applied.
    size_t calls_max = limits::requests_inflight_per_connection_max;
    size_t content_bytes_max = 64 * 1024 * 1024;
    // How many queue ids are remembered by name. Beyond it the least recently used one is forgotten.
    size_t queue_ids_max = 10'000;
    // If set, the balancers that are named at each login are used while all of `endpoints` fail (links.h).
    bool learn_endpoints = false;
    // After so many responses in a row from one leader, within a second, the client moves to that node if it is one of
    // `endpoints` (links.h). 0: it never does.
    unsigned follow_leader_after = 0;
};

struct CallOptions {
    Duration timeout = Duration::zero();  // zero: Options::request_timeout
    // If set, only this endpoint is asked (an index into Options::endpoints).
    std::optional<size_t> endpoint = std::nullopt;
    // If false, no token is sent. Then a call that changes something is sent at most once.
    bool token = true;
    // If set, the call has this session to itself. A second call with the same session and request then takes
    // effect once, even if another client makes it. That holds while the group remembers the session, and for a
    // queue with parts only with `sdk_call`.
    SessionId session{};
    // True if such an earlier call may have been made.
    bool repeats = false;
    // True if the session is a call of an AWS SDK (Token::sdk_call). The cluster must be at lossless_level.
    bool sdk_call = false;
    SdkAttempt attempt{};  // of that call
    // If set, the token has this expiry: Token::lookup_expiry or Token::fence_expiry.
    ClusterTime expires{};
    // If true, a receive may end empty without the partitions that have no leader (ReceiveResponse::skipped). Otherwise
    // it waits for them until its timeout.
    bool skips_partitions = false;
};

}  // namespace quern::client
