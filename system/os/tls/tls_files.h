// Certificates and keys as files, for the network of an OsEnv (os_env.h).
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "system/base/result.h"
#include "system/base/time.h"

namespace quern::os {

// Several times the size of a system's whole trust store.
constexpr size_t pem_file_bytes_max = 2 * 1024 * 1024;

struct TlsFiles {
    // PEM: our own certificate, then those between it and its authority. Empty: we show none, which only works for a
    // process that never listens.
    std::string certificate;
    std::string key;  // PEM, without a passphrase; empty: in the certificate's file
    // PEM: the authorities whose certificates we trust, roots or intermediates. Empty: those of the system.
    std::string authority;
    // If true, whoever connects to us must show a certificate. Otherwise it is only checked if one is shown.
    bool certificate_required = false;
    // If true, whoever we connect to must show a certificate for the host's name or address. Otherwise any certificate
    // of the authority will do, and our callers must check the names (Connection::channel()).
    bool host_checked = true;
    // What our certificate must be valid for.
    enum class Use : uint8_t {
        any,
        node,           // both ends of a connection
        public_server,  // accepting connections; no client certificates are checked, so `authority` is not read
    };
    Use use = Use::any;
};

// The identity, size and change times of the three files, after symbolic links; zeros for one that is missing.
using FileStamps = std::array<std::array<int64_t, 7>, 3>;
FileStamps stamps_of(const TlsFiles& files);

// What our own certificate says.
struct CertificateFacts {
    std::vector<std::string> names;  // DNS names, in lower case
    // When it expires, or the first certificate of its chain, in seconds since 1970.
    int64_t expires = 0;
    // True if the authority that the same files name has signed it, so that others with that authority accept it.
    bool trusted = false;
    std::string distrust{};  // if not, OpenSSL's reason
    FileStamps stamps{};     // from just before the files were read
    // From then on a certificate of the chain has less than 14 days left, and less than a quarter of its lifetime.
    int64_t renewal_due = 0;
    // Says which certificate of the chain, or which of a node's CAs, is outside its dates; empty if none is.
    std::string untimely{};
};

// Reads all files and checks that they belong together: not_found for a file that is missing or empty,
// permission_denied, certificate_refused for a certificate that is outside its dates or not for its use, and
// invalid_argument for the rest, each naming the file. Facts are empty without a certificate of our own.
Result<CertificateFacts> check_tls(const TlsFiles& files);
// Does the same, but leaves the dates to the caller: see CertificateFacts::untimely.
Result<CertificateFacts> inspect_tls(const TlsFiles& files);

class TlsContext;
struct LoadedTls {
    std::shared_ptr<const TlsContext> context;
    TlsFiles::Use use = TlsFiles::Use::any;
    CertificateFacts facts;
};
// Like check_tls(), but keeps what it has read, for OsEnv::renew_tls(). Any thread may call it.
Result<LoadedTls> load_tls(const TlsFiles& files);

// "2027-01-31 12:00 UTC"
std::string date_text(int64_t seconds);

}  // namespace quern::os
