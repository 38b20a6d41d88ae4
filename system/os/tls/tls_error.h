// Turns a TLS failure into an Error, in words for people who run a cluster, not for those who wrote OpenSSL. Private to
// this room.
#pragma once

#include <openssl/ssl.h>

#include <string>

#include "system/base/error.h"

namespace quern::os {

// `reason` as in OpenSSL's queue of errors. `dialled`: whom we connected to; empty if the peer
// connected to us. certificate_refused, tls_mismatch, else connection_reset.
Error tls_error(const SSL* ssl, int reason, const std::string& dialled);

}  // namespace quern::os
