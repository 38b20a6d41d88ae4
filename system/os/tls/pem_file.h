// Reads certificates and private keys from PEM files, as editors and `cat` leave them. Private to this module.
//
// The errors name the file: those of read_text_file(), not_found if it is empty, and invalid_argument for its content.
#pragma once

#include <openssl/evp.h>
#include <openssl/x509.h>

#include <memory>
#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::os {

struct FreeOpenSslObject {
    void operator()(X509* certificate) const { X509_free(certificate); }
    void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
    void operator()(BIO* bio) const { BIO_free(bio); }
};
using OwnedCertificate = std::unique_ptr<X509, FreeOpenSslObject>;
using OwnedKey = std::unique_ptr<EVP_PKEY, FreeOpenSslObject>;

// The text of one file. It is wiped at the end, since it may hold a key.
class PemFile {
public:
    explicit PemFile(std::string path);
    ~PemFile();
    PemFile(const PemFile&) = delete;
    PemFile& operator=(const PemFile&) = delete;

    Result<void> readable() const;
    // True if it holds a private key of any kind, with or without a passphrase.
    bool holds_key() const;
    // Returns all certificates in their order, at least one. A damaged one is an error, so that a file which is still
    // being written is not used.
    Result<std::vector<OwnedCertificate>> certificates() const;
    Result<OwnedKey> key() const;

private:
    std::unique_ptr<BIO, FreeOpenSslObject> open() const;
    Failure lacks(const char* what) const;

    std::string path_;
    Result<std::string> text_;
};

}  // namespace quern::os
