// Signature Version 4 of AWS, in the Authorization header or in the query string of a presigned URL (docs/testing/scenarios.md,
// Security 2). The digest of the body is always computed here, whatever the request says about it.
#pragma once

#include "system/base/mac.h"
#include "system/http/message.h"
#include "system/sqs/fault.h"

namespace quern::sqs {

constexpr int64_t clock_skew_ms_max = 5 * 60 * 1000;
constexpr int64_t presigned_seconds_max = 7 * 24 * 3600;

// Who claims to have signed, and for what. One key signs all requests with the same credential.
struct Credential {
    std::string key_id;
    std::string date;  // YYYYMMDD
    std::string region;
    std::string service;  // sqs, sns or sts
    bool operator==(const Credential&) const = default;
};

struct Signature {
    Credential credential;
    ClusterTime time;
    int64_t valid_ms = clock_skew_ms_max;  // from `time` on
    std::string string_to_sign;
    std::string claimed;  // in hexadecimal
    std::string canonical_request{};
};

// Where a client has sent a request.
struct Destination {
    std::string host;
    std::string path;
};

// Reads the signature of a request, and works out what it must cover. `Host` must be signed, and so must
// `X-Amz-Target` if there is one.
Checked<Signature> read_signature(const http::Request& request);
// Returns what the signature must cover if the client has sent the same request to `destination`.
Signature redirected(Signature signature, const Destination& destination);
// For the emulator, which verifies nothing: returns only the region and the service, from whatever credential the request
// has. The region is empty if it names none.
Checked<Credential> claimed_scope(const http::Request& request);
// Checks that the request is neither too old nor too new.
Checked<void> check_time(const Signature& signature, ClusterTime now);

Key signing_key(ByteSpan secret, const Credential& credential);
// Returns the right signature, in hexadecimal.
std::string sign(const Key& key, const Signature& signature);
// Takes the same time whatever differs.
bool is_signed_by(const Key& key, const Signature& signature);
// The one answer to both an unknown key and a wrong signature.
Fault signature_mismatch();

}  // namespace quern::sqs
