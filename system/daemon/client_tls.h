// What the configuration says about TLS on the ports for clients, beyond [tls].
#pragma once

#include <optional>

#include "system/os/tls/tls_files.h"

namespace quern::daemon {

struct ClientTls {
    std::optional<os::TlsFiles> public_files;  // [public_tls]
    // The ports that present that certificate; none without it.
    bool on_sqs = false;
    bool on_admin = false;
    bool on_client = false;
    bool http_allows_tls12 = false;
    bool proxy_terminates_tls = false;
};

}  // namespace quern::daemon
