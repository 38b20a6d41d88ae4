// Makes tokens that no honest client would make: numbers at both ends of their ranges, acknowledgements of requests
// never made, expiries long past or in a million years, and the same few again and again.
#pragma once

#include <array>
#include <cstdint>

#include "system/base/limits.h"
#include "system/base/session/token.h"

namespace quern::tests {

inline Token hostile_token(uint64_t draw, ClusterTime now) {
    constexpr uint64_t top = UINT64_MAX;
    constexpr std::array<uint64_t, 12> numbers{0, 1, 2, 3, 4, 5, 1024, 1025, 1026, top / 2, top - 1, top};
    constexpr std::array<uint64_t, 8> acknowledged{0, 0, 0, 1, 3, 1025, top - 1, top};
    const std::array<int64_t, 10> expiries{INT64_MIN,
                                           0,
                                           now.ms - 1,
                                           now.ms,
                                           now.ms + 1,
                                           now.ms + 30'000,
                                           now.ms + limits::request_horizon_ms_max,
                                           now.ms + limits::request_horizon_ms_max + 1,
                                           INT64_MAX - 1,
                                           INT64_MAX};
    Token token;
    token.session = SessionId{1 + draw % 3};
    token.seq = numbers[draw / 3 % numbers.size()];
    token.acked_below = acknowledged[draw / 36 % acknowledged.size()];
    token.expires = ClusterTime{expiries[draw / 288 % expiries.size()]};
    return token;
}

}  // namespace quern::tests
