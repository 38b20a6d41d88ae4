// What all TLS sessions of a process share: its certificate and key, the authorities that it trusts, and the algorithms
// that it accepts. Never changed: new files make a new context, and each session keeps the one it began with. Private
// to this room.
#pragma once

#include <openssl/ssl.h>

#include <memory>

#include "system/os/tls/pem_file.h"
#include "system/os/tls/tls_files.h"

namespace quern::os {

class TlsContext {
public:
    // Errors as check_tls().
    static Result<std::shared_ptr<const TlsContext>> load(const TlsFiles& files);
    // Errors as inspect_tls().
    static Result<std::shared_ptr<const TlsContext>> load_at_any_date(const TlsFiles& files);

    const TlsFiles& files() const { return files_; }
    const CertificateFacts& facts() const { return facts_; }
    SSL_CTX* get() const { return context_.get(); }
    // True if a CA of this name is trusted, or is above one that is, or is in our own chain.
    bool knows_authority(const X509_NAME* name) const;

private:
    explicit TlsContext(const TlsFiles& files);
    Result<void> take_certificate();
    Result<void> verify_own(X509* own, STACK_OF(X509) * intermediates, bool checks_dates);
    Result<void> choose_algorithms();
    Result<void> take_authority();

    struct Free {
        void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
    };
    TlsFiles files_;
    CertificateFacts facts_;
    std::vector<OwnedCertificate> chain_;  // our own certificate comes first
    std::vector<OwnedCertificate> authorities_;
    std::unique_ptr<SSL_CTX, Free> context_;
};

// True if one of the authorities has signed the certificate, directly or through `chain`. `purpose`: "ssl_client"
// or "ssl_server"; `flags`: X509_V_FLAG_…
bool is_trusted(X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain, const char* purpose,
                unsigned long flags);

int64_t seconds_of(const ASN1_TIME* time);

// Returns the DNS names of a certificate, in lower case; at most 32, and none that hides a zero byte.
std::vector<std::string> dns_names(const X509* certificate);

}  // namespace quern::os
