// Certificates and keys as files, for the network of an OsEnv (os_env.h). TLS 1.3 alone.
#pragma once

#include <string>
#include <vector>

#include "system/base/result.h"
#include "system/base/time.h"

namespace quern::os {

struct TlsFiles {
    // PEM: our own certificate, then those between it and its authority. Empty: we show none, which only works for a
    // process that never listens.
    std::string certificate;
    std::string key;  // PEM, without a passphrase; empty: in the certificate's file
    // PEM: the authorities whose certificates we trust. Empty: those of the system.
    std::string authority;
    // If true, whoever connects to us must show a certificate. Otherwise it is only checked if one is shown.
    bool certificate_required = false;
    // If true, whoever we connect to must show a certificate for the host's name or address. Otherwise any certificate
    // of the authority will do, and our callers must check the names (Connection::channel()).
    bool host_checked = true;
};

// What our own certificate says.
struct CertificateFacts {
    std::vector<std::string> names;  // DNS names, in lower case
    // When it expires, or the first certificate of its chain in the same file, in seconds since 1970.
    int64_t expires = 0;
    // True if the authority that the same files name has signed it, so that others with that authority accept it.
    bool trusted = false;
};

// Reads all files and checks that they belong together: not_found or permission_denied for a file,
// certificate_refused for a certificate that has expired or is not valid yet, invalid_argument for
// the rest, each naming the file. Facts are empty without a certificate of our own.
Result<CertificateFacts> check_tls(const TlsFiles& files);

// "2027-01-31 12:00 UTC"
std::string date_text(int64_t seconds);

}  // namespace quern::os
