// Tells apart calls of AWS SDKs that have the same invocation ID and request, as those of forked processes do.
//
// The gateway gives each HTTP request an ID of its own, which retries within the cluster keep. A remembered result belongs
// to the earliest first attempt that meets it. A second first attempt proves that calls share the invocation ID. From
// then on every other attempt is a new call, since nobody can tell whose retry it is.
#pragma once

#include "system/base/ids.h"
#include "system/base/prng.h"

namespace quern {

struct SdkAttempt {
    uint32_t bits = 0;  // twice the ID, plus 1 for a first attempt; 0: not known

    // Consecutive numbers give different IDs.
    static SdkAttempt of(uint64_t number, bool is_first) {
        return {static_cast<uint32_t>(number % INT32_MAX + 1) << 1U | (is_first ? 1U : 0U)};
    }
    uint32_t id() const { return bits >> 1U; }
    bool is_first() const { return (bits & 1U) != 0; }
    // Returns the session in which this attempt is a call of its own.
    SessionId own_session(SessionId shared) const { return SessionId(mix64(shared.value ^ mix64(bits)) | 1U); }
    bool operator==(const SdkAttempt&) const = default;
};

// Says whose a remembered result is.
struct SdkClaim {
    uint32_t bits = 0;  // twice the first attempt's ID, plus 1 if calls share the invocation ID; 0: only retries came

    bool is_shared() const { return (bits & 1U) != 0; }
    SdkClaim after(SdkAttempt attempt) const {
        if (!attempt.is_first() || attempt.id() == bits >> 1U) return *this;
        return {bits == 0 ? attempt.id() << 1U : bits | 1U};
    }
    // True if the attempt counts as one of the call whose result this is.
    bool admits(SdkAttempt attempt) const {
        return attempt.id() == 0 || attempt.id() == bits >> 1U || !after(attempt).is_shared();
    }
    bool operator==(const SdkClaim&) const = default;
};

}  // namespace quern
