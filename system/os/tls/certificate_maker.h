// Makes certificates for those who have no authority of their own: `quern certificate`, and tests.
// Keys are of the curve P-256, which every program that speaks TLS knows and OpenSSL computes
// fastest.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::os {

struct CertificateRequest {
    enum class Purpose : uint8_t {
        authority,  // signs others
        node,       // is connected to, and connects
        client,     // connects
    };
    Purpose purpose = Purpose::node;
    std::string title;                 // for people who look at it; at most 64 bytes
    std::vector<std::string> names{};  // DNS names and addresses
    // When it holds, in seconds from now.
    int64_t begins = 0;
    int64_t ends = 0;
};

// Certificate and key are PEM.
struct CertifiedKey {
    std::string certificate;
    std::string key;
    int64_t expires = 0;  // in seconds since 1970: as asked for, or with its authority
};

// Makes a certificate that is signed by `authority`, or by itself without one. invalid_argument: a name that cannot
// stand in a certificate, or an authority that is none or whose key is another's.
Result<CertifiedKey> make_certificate(const CertificateRequest& request, const CertifiedKey* authority);

}  // namespace quern::os
