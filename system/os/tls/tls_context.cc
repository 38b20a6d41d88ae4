#include "system/os/tls/tls_context.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>

#include "system/base/assert.h"
#include "system/base/typed_words.h"
#include "system/os/tls/certificate_checks.h"

namespace quern::os {

namespace {

constexpr size_t names_max = 32;
// These are fast on every processor of the last ten years. Mostly both ends run Quern, and have this list.
constexpr const char* ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
// For ports that allow TLS 1.2: only forward secrecy and authenticated encryption.
constexpr const char* tls12_ciphers =
    "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256:ECDHE-ECDSA-AES256-GCM-SHA384:"
    "ECDHE-RSA-AES256-GCM-SHA384:ECDHE-ECDSA-CHACHA20-POLY1305:ECDHE-RSA-CHACHA20-POLY1305";

Failure wrong(const std::string& path, const std::string& what) {
    const unsigned long reason = ERR_peek_last_error();
    const char* text = reason == 0 ? nullptr : ERR_reason_error_string(reason);
    ERR_clear_error();
    return fail(ErrorCode::invalid_argument, path + " " + what + (text ? std::string(": ") + text : ""));
}

Result<OwnedKey> private_key_in(const PemFile& file, const std::string& path) {
    if (Result<void> there = file.readable(); !there) return fail(std::move(there.error()));
    struct stat status {};
    if (::stat(path.c_str(), &status) == 0 && (status.st_mode & (S_IROTH | S_IWOTH | S_IWGRP)) != 0) {
        return fail(ErrorCode::permission_denied,
                    "other users of this machine can read or change the key in " + path +
                        "; run chmod 600 on it, or mount a Kubernetes secret with defaultMode 0440");
    }
    return file.key();
}

// Tools that renew certificates usually do so when a third of the lifetime is left.
void note_dates(const std::string& path, const X509* certificate, CertificateFacts& facts) {
    constexpr int64_t warning_seconds_max = 14 * 24 * 3600;
    const int64_t ends = seconds_of(X509_get0_notAfter(certificate));
    const int64_t lifetime = ends - seconds_of(X509_get0_notBefore(certificate));
    facts.expires = std::min(facts.expires, ends);
    facts.renewal_due = std::min(facts.renewal_due, ends - std::min(warning_seconds_max, lifetime / 4));
    if (facts.untimely.empty()) facts.untimely = why_untimely(path, certificate);
}

}  // namespace

bool is_trusted(X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain, const char* purpose,
                unsigned long flags) {
    X509_STORE_CTX* check = X509_STORE_CTX_new();
    QUERN_ASSERT(check != nullptr);
    bool trusted = false;
    if (X509_STORE_CTX_init(check, authorities, certificate, chain) == 1) {  // what follows needs it to have succeeded
        X509_STORE_CTX_set_default(check, purpose);
        X509_STORE_CTX_set_flags(check, flags);
        trusted = X509_verify_cert(check) == 1;
    }
    X509_STORE_CTX_free(check);
    ERR_clear_error();
    return trusted;
}

int64_t seconds_of(const ASN1_TIME* time) {
    std::tm parts{};
    if (ASN1_TIME_to_tm(time, &parts) != 1) return 0;
    return ::timegm(&parts);
}

std::string date_text(int64_t seconds) {
    const std::time_t time = seconds;
    std::tm parts{};
    ::gmtime_r(&time, &parts);
    char text[32];
    return {text, std::strftime(text, sizeof(text), "%Y-%m-%d %H:%M UTC", &parts)};
}

std::vector<std::string> dns_names(const X509* certificate) {
    std::vector<std::string> names;
    auto* all = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
    for (int i = 0; i < sk_GENERAL_NAME_num(all) && names.size() < names_max; ++i) {
        const GENERAL_NAME* name = sk_GENERAL_NAME_value(all, i);
        if (name->type != GEN_DNS) continue;
        const std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                               static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
        if (text.find('\0') != std::string::npos) continue;
        names.push_back(to_lower_ascii(text));
    }
    GENERAL_NAMES_free(all);
    return names;
}

TlsContext::TlsContext(const TlsFiles& files) : files_(files), context_(SSL_CTX_new(TLS_method())) {}

// Sets what TLS 1.3 needs, since a machine's configuration of OpenSSL may leave it out.
Result<void> TlsContext::choose_algorithms() {
    SSL_CTX* context = context_.get();
    // What else a client may ask for costs a server ten times as much.
    if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) != 1 ||
        SSL_CTX_set_ciphersuites(context, ciphers) != 1 || SSL_CTX_set_cipher_list(context, tls12_ciphers) != 1 ||
        SSL_CTX_set1_groups_list(context, "X25519:P-256") != 1) {
        return wrong("this machine's OpenSSL", "does not offer TLS 1.3 with X25519 and P-256");
    }
    SSL_CTX_set_options(context, SSL_OP_NO_COMPRESSION | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET);
    // Connections live long, and every login shall show a certificate that holds today: no
    // resumption.
    SSL_CTX_set_num_tickets(context, 0);
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    // Several records are taken with one call.
    SSL_CTX_set_read_ahead(context, 1);
    SSL_CTX_set_default_read_buffer_len(context, 32 * 1024);
    return {};
}

Result<void> TlsContext::take_certificate() {
    const std::string& path = files_.certificate;
    const std::string& key_path = files_.key.empty() ? path : files_.key;
    const PemFile file(path);
    Result<std::vector<OwnedCertificate>> chain = file.certificates();
    if (!chain) return fail(std::move(chain.error()));
    chain_ = std::move(*chain);
    // Nodes always name their key's file, so this is somebody at the command line.
    if (files_.key.empty() && !file.holds_key()) {
        return fail(ErrorCode::invalid_argument, "no private key in " + path + "; give --certificate-key");
    }
    const Result<OwnedKey> key =
        key_path == path ? private_key_in(file, path) : private_key_in(PemFile(key_path), key_path);
    if (!key) return fail(key.error());
    X509* own = chain_.front().get();
    if (X509_check_private_key(own, key->get()) != 1) {
        return fail(ErrorCode::invalid_argument,
                    key_path + " holds a key that does not belong to the certificate in " + path +
                        (chain_.size() > 1 ? ", which must come before those of its CAs" : ""));
    }
    if (Result<void> usable = check_chain(files_, chain_); !usable) return usable;
    SSL_CTX* context = context_.get();
    bool taken = SSL_CTX_use_cert_and_key(context, own, key->get(), nullptr, 1) == 1;
    for (size_t i = 1; taken && i < chain_.size(); ++i) taken = SSL_CTX_add1_chain_cert(context, chain_[i].get()) == 1;
    if (!taken) return wrong(path, "holds a certificate that this machine's OpenSSL refuses");
    facts_.names = dns_names(own);
    facts_.expires = facts_.renewal_due = INT64_MAX;
    for (const OwnedCertificate& one : chain_) note_dates(path, one.get(), facts_);
    if (files_.use == TlsFiles::Use::public_server) return {};
    STACK_OF(X509)* intermediates = nullptr;
    SSL_CTX_get0_chain_certs(context, &intermediates);
    return verify_own(own, intermediates, true);
}

// Verifies our certificate as other nodes will. Its path may include CAs that are only in the authority's file.
Result<void> TlsContext::verify_own(X509* own, STACK_OF(X509) * intermediates, bool checks_dates) {
    const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                                X509_STORE_CTX_free);
    QUERN_ASSERT(check != nullptr);
    if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context_.get()), own, intermediates) != 1) {
        return wrong(files_.certificate, "cannot be verified");
    }
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()),
                                     SSL_CTX_get_security_level(context_.get()));
    if (!checks_dates) X509_STORE_CTX_set_flags(check.get(), X509_V_FLAG_NO_CHECK_TIME);
    facts_.trusted = X509_verify_cert(check.get()) == 1;
    if (!facts_.trusted) {
        const int reason = X509_STORE_CTX_get_error(check.get());
        facts_.distrust = X509_verify_cert_error_string(reason);
        // The first pass prefers a renewed CA to its expired copy. The second finds out whether only dates are wrong.
        const bool is_of_dates = reason == X509_V_ERR_CERT_HAS_EXPIRED || reason == X509_V_ERR_CERT_NOT_YET_VALID;
        if (checks_dates && is_of_dates && files_.use == TlsFiles::Use::node)
            return verify_own(own, intermediates, false);
        return {};
    }
    const STACK_OF(X509)* path = X509_STORE_CTX_get0_chain(check.get());
    for (int i = 1; i < sk_X509_num(path); ++i) {
        X509* issuer = sk_X509_value(path, i);
        if (Result<void> usable = check_issuer_use(files_, issuer); !usable) return usable;
        note_dates(files_.authority, issuer, facts_);
    }
    return {};
}

Result<void> TlsContext::take_authority() {
    SSL_CTX* context = context_.get();
    if (files_.use == TlsFiles::Use::public_server) return {};
    if (files_.authority.empty()) {
        SSL_CTX_set_default_verify_paths(context);
        return {};
    }
    Result<std::vector<OwnedCertificate>> authorities = PemFile(files_.authority).certificates();
    if (!authorities) return fail(std::move(authorities.error()));
    authorities_ = std::move(*authorities);
    X509_STORE* store = SSL_CTX_get_cert_store(context);
    // Each certificate in the file is trusted by itself, so an intermediate needs no root.
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    for (const OwnedCertificate& authority : authorities_) {
        // The list tells those who connect which of their certificates to show.
        if (X509_STORE_add_cert(store, authority.get()) != 1 || SSL_CTX_add_client_CA(context, authority.get()) != 1) {
            return wrong(files_.authority, "holds a certificate that cannot be used");
        }
    }
    return {};
}

bool TlsContext::knows_authority(const X509_NAME* name) const {
    const auto has_name = [name](const OwnedCertificate& one) {
        return X509_NAME_cmp(name, X509_get_subject_name(one.get())) == 0 ||
               X509_NAME_cmp(name, X509_get_issuer_name(one.get())) == 0;
    };
    return std::ranges::any_of(authorities_, has_name) || std::ranges::any_of(chain_, has_name);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::load_at_any_date(const TlsFiles& files) {
    ERR_clear_error();
    std::shared_ptr<TlsContext> context(new TlsContext(files));
    context->facts_.stamps = stamps_of(files);
    Result<void> good = context->choose_algorithms();
    if (good) good = context->take_authority();
    if (good && !files.certificate.empty()) good = context->take_certificate();
    ERR_clear_error();
    if (!good) return fail(std::move(good.error()));
    return std::shared_ptr<const TlsContext>(std::move(context));
}

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsFiles& files) {
    Result<std::shared_ptr<const TlsContext>> context = load_at_any_date(files);
    if (!context || (*context)->facts().untimely.empty()) return context;
    return fail(ErrorCode::certificate_refused, (*context)->facts().untimely);
}

Result<CertificateFacts> inspect_tls(const TlsFiles& files) {
    return TlsContext::load_at_any_date(files).map([](const auto& context) { return context->facts(); });
}

Result<LoadedTls> load_tls(const TlsFiles& files) {
    const Result<std::shared_ptr<const TlsContext>> context = TlsContext::load(files);
    if (!context) return fail(context.error());
    return LoadedTls{*context, files.use, (*context)->facts()};
}

Result<CertificateFacts> check_tls(const TlsFiles& files) {
    return load_tls(files).map([](const LoadedTls& loaded) { return loaded.facts; });
}

}  // namespace quern::os
