#include "system/os/tls/tls_context.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <fstream>

#include "system/base/assert.h"
#include "system/os/posix_error.h"

namespace quern::os {

namespace {

constexpr size_t names_max = 32;
// These are fast on every processor of the last ten years. Mostly both ends run Quern, and have this list.
constexpr const char* ciphers = "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";

// Refuses a key that needs a passphrase. Without this callback OpenSSL asks for it at the terminal.
int refuse_passphrase(char*, int, int, void*) { return -1; }

Result<void> readable(const std::string& path) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) return posix_failure(errno, "cannot read " + path);
    if (FILE* file = std::fopen(path.c_str(), "re")) {
        std::fclose(file);
        return {};
    }
    return posix_failure(errno, "cannot read " + path);
}

// True if the file holds a private key, of any kind, with a passphrase or without.
bool holds_key(const std::string& path) {
    std::ifstream file(path);
    for (std::string line; std::getline(file, line);) {
        if (line.starts_with("-----BEGIN ") && line.find("PRIVATE KEY-----") != std::string::npos) return true;
    }
    return false;
}

Failure wrong(const std::string& path, const std::string& what) {
    const unsigned long reason = ERR_peek_last_error();
    const char* text = reason == 0 ? nullptr : ERR_reason_error_string(reason);
    ERR_clear_error();
    return fail(ErrorCode::invalid_argument, path + " " + what + (text ? std::string(": ") + text : ""));
}

Result<void> check_time(const std::string& path, const X509* certificate) {
    const int64_t now = std::time(nullptr);
    const int64_t from = seconds_of(X509_get0_notBefore(certificate));
    const int64_t until = seconds_of(X509_get0_notAfter(certificate));
    if (until <= now) {
        return fail(ErrorCode::certificate_refused, "the certificate in " + path + " expired at " + date_text(until));
    }
    if (from > now) {
        return fail(ErrorCode::certificate_refused, "the certificate in " + path + " is not valid until " +
                                                        date_text(from) + "; is this machine's clock correct?");
    }
    return {};
}

}  // namespace

bool is_trusted(X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain, const char* purpose,
                unsigned long flags) {
    X509_STORE_CTX* check = X509_STORE_CTX_new();
    QUERN_ASSERT(check != nullptr);
    bool trusted = false;
    if (X509_STORE_CTX_init(check, authorities, certificate, chain) == 1) {  // what follows needs it to have succeeded
        if (purpose != nullptr) X509_STORE_CTX_set_default(check, purpose);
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
        std::string text(reinterpret_cast<const char*>(ASN1_STRING_get0_data(name->d.dNSName)),
                         static_cast<size_t>(ASN1_STRING_length(name->d.dNSName)));
        if (text.find('\0') != std::string::npos) continue;
        for (char& c : text) {
            if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
        }
        names.push_back(std::move(text));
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
        SSL_CTX_set_ciphersuites(context, ciphers) != 1 || SSL_CTX_set1_groups_list(context, "X25519:P-256") != 1) {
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
    SSL_CTX_set_default_passwd_cb(context, refuse_passphrase);
    return {};
}

Result<void> TlsContext::take_certificate() {
    const std::string& path = files_.certificate;
    const std::string& key_path = files_.key.empty() ? path : files_.key;
    for (const std::string& file : {path, key_path}) {
        Result<void> there = readable(file);
        if (!there) return there;
    }
    // Nodes always name their key's file, so this is somebody at the command line.
    if (files_.key.empty() && !holds_key(path)) {
        return fail(ErrorCode::invalid_argument, "no private key in " + path + "; give --certificate-key");
    }
    struct stat key_status {};
    if (::stat(key_path.c_str(), &key_status) == 0 && (key_status.st_mode & (S_IROTH | S_IWOTH | S_IWGRP)) != 0) {
        return fail(ErrorCode::permission_denied,
                    "other users of this machine can read or change the key in " + key_path + "; run chmod 600 on it");
    }
    SSL_CTX* context = context_.get();
    if (SSL_CTX_use_certificate_chain_file(context, path.c_str()) != 1) {
        return wrong(path, "holds no certificate in PEM form");
    }
    if (SSL_CTX_use_PrivateKey_file(context, key_path.c_str(), SSL_FILETYPE_PEM) != 1) {
        if (ERR_GET_REASON(ERR_peek_last_error()) == X509_R_KEY_VALUES_MISMATCH) {
            return wrong(key_path, "holds a key that does not belong to the certificate in " + path);
        }
        return wrong(key_path, "holds no key in PEM form without a passphrase");
    }
    X509* own = SSL_CTX_get0_certificate(context);
    Result<void> in_time = check_time(path, own);
    facts_.names = dns_names(own);
    facts_.expires = seconds_of(X509_get0_notAfter(own));
    STACK_OF(X509)* chain = nullptr;
    SSL_CTX_get0_chain_certs(context, &chain);
    facts_.trusted = is_trusted(SSL_CTX_get_cert_store(context), own, chain, nullptr, 0);
    for (int i = 0; in_time && i < sk_X509_num(chain); ++i) {
        in_time = check_time(path, sk_X509_value(chain, i));
        facts_.expires = std::min(facts_.expires, seconds_of(X509_get0_notAfter(sk_X509_value(chain, i))));
    }
    return in_time;
}

Result<void> TlsContext::take_authority() {
    SSL_CTX* context = context_.get();
    if (files_.authority.empty()) {
        SSL_CTX_set_default_verify_paths(context);
        return {};
    }
    Result<void> there = readable(files_.authority);
    if (!there) return there;
    if (SSL_CTX_load_verify_file(context, files_.authority.c_str()) != 1) {
        return wrong(files_.authority, "holds no certificate in PEM form");
    }
    // Tells those who connect which of their certificates to show.
    SSL_CTX_set_client_CA_list(context, SSL_load_client_CA_file(files_.authority.c_str()));
    return {};
}

Result<std::shared_ptr<const TlsContext>> TlsContext::load(const TlsFiles& files) {
    ERR_clear_error();
    std::shared_ptr<TlsContext> context(new TlsContext(files));
    Result<void> good = context->choose_algorithms();
    if (good) good = context->take_authority();
    if (good && !files.certificate.empty()) good = context->take_certificate();
    ERR_clear_error();
    if (!good) return fail(std::move(good.error()));
    return std::shared_ptr<const TlsContext>(std::move(context));
}

Result<CertificateFacts> check_tls(const TlsFiles& files) {
    Result<std::shared_ptr<const TlsContext>> context = TlsContext::load(files);
    if (!context) return fail(std::move(context.error()));
    return (*context)->facts();
}

}  // namespace quern::os
