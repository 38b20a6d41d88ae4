#include "system/os/tls/certificate_checks.h"

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <array>
#include <ctime>

#include "system/os/tls/tls_context.h"

namespace quern::os {

namespace {

Failure unusable_certificate(const std::string& path, std::string_view why) {
    return fail(ErrorCode::certificate_refused, fmt::format("the certificate in {} {}", path, why));
}

// Returns the extended key usage that `use` needs and the certificate does not allow; empty if there is none.
std::string_view missing_usage(TlsFiles::Use use, X509* certificate) {
    const uint32_t allowed = X509_get_extended_key_usage(certificate);  // all bits without the extension
    if (use != TlsFiles::Use::any && (allowed & XKU_SSL_SERVER) == 0) return "serverAuth";
    if (use == TlsFiles::Use::node && (allowed & XKU_SSL_CLIENT) == 0) return "clientAuth";
    return {};
}

std::string_view usage_advice(TlsFiles::Use use) {
    if (use == TlsFiles::Use::public_server) return "Get a certificate for a TLS server";
    return "Nodes both accept and open connections, so get a certificate with serverAuth and clientAuth; one with "
           "only serverAuth belongs under [public_tls]";
}

bool signs_in_tls13(const EVP_PKEY* key) {
    for (const char* kind : {"RSA", "RSA-PSS", "ED25519", "ED448"}) {
        if (EVP_PKEY_is_a(key, kind) == 1) return true;
    }
    std::array<char, 64> group{};
    if (EVP_PKEY_get_group_name(key, group.data(), group.size(), nullptr) != 1) return false;
    const int curve = OBJ_sn2nid(group.data());
    return curve == NID_X9_62_prime256v1 || curve == NID_secp384r1 || curve == NID_secp521r1;
}

Result<void> check_own_use(const TlsFiles& files, X509* own) {
    const std::string& path = files.certificate;
    if (const std::string_view missing = missing_usage(files.use, own); !missing.empty()) {
        return unusable_certificate(
            path, fmt::format("lacks the extended key usage {}. {}", missing, usage_advice(files.use)));
    }
    if ((X509_get_key_usage(own) & KU_DIGITAL_SIGNATURE) == 0) {
        return unusable_certificate(path, "lacks the key usage digitalSignature, which TLS needs; get one that has it");
    }
    // What is left: malformed extensions, and Netscape's certificate type.
    if (X509_check_purpose(own, X509_PURPOSE_SSL_SERVER, 0) != 1 ||
        (files.use == TlsFiles::Use::node && X509_check_purpose(own, X509_PURPOSE_SSL_CLIENT, 0) != 1)) {
        return unusable_certificate(path,
                                    fmt::format("has extensions that rule out its use. {}", usage_advice(files.use)));
    }
    const EVP_PKEY* key = X509_get0_pubkey(own);
    if (key != nullptr && signs_in_tls13(key)) return {};
    return unusable_certificate(path,
                                "has a kind of key that TLS 1.3 does not allow; use RSA, P-256, P-384 or Ed25519");
}

}  // namespace

std::string why_untimely(const std::string& path, const X509* certificate) {
    const int64_t now = std::time(nullptr);
    const int64_t from = seconds_of(X509_get0_notBefore(certificate));
    const int64_t until = seconds_of(X509_get0_notAfter(certificate));
    if (until <= now) return fmt::format("the certificate in {} expired at {}", path, date_text(until));
    if (from <= now) return {};
    return fmt::format("the certificate in {} is not valid until {}; is this machine's clock correct?", path,
                       date_text(from));
}

Result<void> check_issuer_use(const TlsFiles& files, X509* issuer) {
    const std::string_view missing = missing_usage(files.use, issuer);
    if (missing.empty()) return {};
    return unusable_certificate(files.certificate, fmt::format("is from a CA that lacks the extended key usage {}. {}",
                                                               missing, usage_advice(files.use)));
}

Result<void> check_chain(const TlsFiles& files, std::span<const OwnedCertificate> chain) {
    if (files.use == TlsFiles::Use::any) return {};
    Result<void> usable = check_own_use(files, chain.front().get());
    for (size_t i = 1; usable && i < chain.size(); ++i) usable = check_issuer_use(files, chain[i].get());
    return usable;
}

}  // namespace quern::os
