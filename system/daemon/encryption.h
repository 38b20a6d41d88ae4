// Reads what the configuration says about TLS: the tables [tls] and [public_tls], or `unencrypted = true`.
#pragma once

#include <optional>
#include <string>

#include "system/daemon/client_tls.h"
#include "system/daemon/config_file.h"
#include "system/daemon/config_reader.h"
#include "system/os/net/client_ports.h"

namespace quern::daemon {

// Reads [tls]; returns nothing if there is none. The files that it names are not read.
Result<std::optional<os::TlsFiles>> parse_tls(ConfigReader& top, const toml::table& table);
// Reads [public_tls], http_tls_min_version and proxy_terminates_tls. `config` must have the ports and proxies.
Result<ClientTls> parse_client_tls(ConfigReader& top, const toml::table& table, const node::Config& config);

// For a child, `config` must be its own, since each has another admin port.
os::ClientPorts client_ports_of(const DaemonConfig& config);

// Checks that a node without TLS uses only this machine's loopback addresses, or has `unencrypted = true` in its
// configuration, since whoever can read the wire could take and change messages. The error invalid_argument names
// both ways out.
Result<void> check_encryption(const DaemonConfig& config, bool unencrypted);

}  // namespace quern::daemon
