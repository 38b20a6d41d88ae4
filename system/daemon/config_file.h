// Reads quernd's configuration, a TOML file (docs/reference/configuration.md). All nodes of a cluster must have the same
// cluster secret, and its first nodes the same [[nodes]] list.
#pragma once

#include <optional>
#include <string>

#include "system/daemon/client_tls.h"
#include "system/daemon/settings.h"
#include "system/node/node.h"
#include "system/os/log.h"
#include "system/os/tls/tls_files.h"

namespace quern::daemon {

// One host cannot have more nodes than a cluster.
constexpr uint32_t cores_max = limits::founders_max;

struct DaemonConfig {
    std::string file;  // the path it was read from
    Overrides overrides;
    Settings settings;  // all values as text
    node::Config node;
    std::string admin_secret_line;  // the exact bytes from which `node.admin_secret` was made
    uint32_t cores = 1;             // how many nodes run on this host; 0: as the machine allows (cores.h)
    std::string data_directory;
    LogLevel log_level = LogLevel::info;
    os::LogFormat log_format = os::LogFormat::text;
    std::string log_file;    // empty: stderr
    std::string audit_file;  // empty: as log_file
    std::string trace_file;  // empty: nothing is traced
    bool core_files = false;
    Duration wall_uncertainty = Duration::milliseconds(50);
    std::optional<os::TlsFiles> tls;  // nothing: all connections are plain
    ClientTls client_tls;
    Duration drain_limit = Duration::seconds(5);
};

// Reads the file. The error invalid_argument names file, line, field and what is wrong; not_found means that a
// secret file is missing or empty.
Result<DaemonConfig> load_config(const std::string& path, const Overrides& overrides = {});

}  // namespace quern::daemon
