// Reads what the configuration says about TLS: the table [tls], or `unencrypted = true`.
#pragma once

#include <optional>
#include <string>

#include "system/daemon/config_file.h"
#include "system/daemon/config_reader.h"

namespace quern::daemon {

// Reads [tls]; returns nothing if there is none. The files that it names are not read.
Result<std::optional<os::TlsFiles>> parse_tls(ConfigReader& top, const toml::table& table);

// Checks that a node without TLS uses only this machine's loopback addresses, or has `unencrypted = true` in its
// configuration, since whoever can read the wire could take and change messages. The error invalid_argument names
// both ways out.
Result<void> check_encryption(const DaemonConfig& config, bool unencrypted);

}  // namespace quern::daemon
