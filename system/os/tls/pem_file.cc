#include "system/os/tls/pem_file.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "system/base/assert.h"
#include "system/base/text_encoding.h"
#include "system/base/typed_words.h"
#include "system/os/text_file.h"
#include "system/os/tls/tls_files.h"

namespace quern::os {

namespace {

// Without a callback OpenSSL asks for the passphrase at the terminal.
int refuse_passphrase(char*, int, int, void*) { return -1; }

// Concatenated files leave a byte order mark before a block, or two blocks on one line.
std::string with_separate_blocks(std::string_view text) {
    constexpr std::string_view begin = "-----BEGIN ";
    std::string separate;
    separate.reserve(text.size() + text.size() / begin.size());  // so that no copy of a key is left behind
    for (size_t from = 0; from < text.size();) {
        const size_t next = std::min(text.find(begin, from + 1), text.size());
        separate += text.substr(from, next - from);
        if (next < text.size() && (separate.ends_with(utf8_byte_order_mark) || separate.ends_with("-----")))
            separate += '\n';
        from = next;
    }
    return separate;
}

}  // namespace

PemFile::PemFile(std::string path) : path_(std::move(path)), text_(read_text_file(path_, pem_file_bytes_max)) {
    if (!text_) return;
    std::string separate = with_separate_blocks(*text_);
    OPENSSL_cleanse(text_->data(), text_->size());
    *text_ = std::move(separate);
}

PemFile::~PemFile() {
    if (text_) OPENSSL_cleanse(text_->data(), text_->size());
}

Result<void> PemFile::readable() const { return text_ ? Result<void>() : fail(text_.error()); }

bool PemFile::holds_key() const { return text_ && text_->find("PRIVATE KEY-----") != std::string::npos; }

std::unique_ptr<BIO, FreeOpenSslObject> PemFile::open() const {
    std::unique_ptr<BIO, FreeOpenSslObject> bio(BIO_new_mem_buf(text_->data(), static_cast<int>(text_->size())));
    QUERN_ASSERT(bio != nullptr);
    return bio;
}

Failure PemFile::lacks(const char* what) const {
    if (trim_blanks(*text_).empty())
        return fail(ErrorCode::not_found, fmt::format("{} holds no {} in PEM form: it is empty", path_, what));
    const char* cause = "";
    if (text_->starts_with("\x30\x82") || text_->starts_with("\x30\x81") || text_->starts_with("\x30\x77")) {
        cause = ": it looks like DER or PKCS #12; convert it with openssl";
    }
    return fail(ErrorCode::invalid_argument, fmt::format("{} holds no {} in PEM form{}", path_, what, cause));
}

Result<std::vector<OwnedCertificate>> PemFile::certificates() const {
    if (!text_) return fail(text_.error());
    const auto bio = open();
    std::vector<OwnedCertificate> all;
    while (X509* next = PEM_read_bio_X509_AUX(bio.get(), nullptr, refuse_passphrase, nullptr)) all.emplace_back(next);
    const bool at_end = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
    ERR_clear_error();
    if (!at_end) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("certificate number {} in {} is truncated or damaged", all.size() + 1, path_));
    }
    if (all.empty()) return lacks("certificate");
    return all;
}

Result<OwnedKey> PemFile::key() const {
    if (!text_) return fail(text_.error());
    OwnedKey key(PEM_read_bio_PrivateKey(open().get(), nullptr, refuse_passphrase, nullptr));
    ERR_clear_error();
    if (key != nullptr) return key;
    if (text_->find("ENCRYPTED") == std::string::npos) return lacks("key");
    return fail(ErrorCode::invalid_argument,
                fmt::format("the key in {} needs a passphrase; write a copy without one with `openssl pkey`", path_));
}

}  // namespace quern::os
