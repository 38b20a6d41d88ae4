// Finds, when a certificate is loaded, what would otherwise fail in every handshake. Private to this module.
#pragma once

#include <span>

#include "system/os/tls/pem_file.h"
#include "system/os/tls/tls_files.h"

namespace quern::os {

// Returns a sentence if a certificate from this file is outside its validity period, and otherwise an empty text.
std::string why_untimely(const std::string& path, const X509* certificate);

// `chain` is the content of files.certificate. Checks that all may be used as files.use says. The error
// certificate_refused says what to do.
Result<void> check_chain(const TlsFiles& files, std::span<const OwnedCertificate> chain);

// Checks that a CA in files.authority allows the use. Nodes check those as well as the chain that they are sent.
Result<void> check_issuer_use(const TlsFiles& files, X509* issuer);

}  // namespace quern::os
