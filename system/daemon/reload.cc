#include "system/daemon/reload.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "system/base/secret_fingerprints.h"
#include "system/os/append_file.h"

namespace quern::daemon {

namespace {

// Secrets are replaced in steps, without a stop (docs/operating/security.md).
void take_secrets(std::vector<std::vector<uint8_t>> secrets, node::Node& node, Log& log) {
    if (secrets == node.config().cluster_secrets) return;
    if (const Result<void> taken = node.replace_secrets(std::move(secrets)); !taken) {
        return log.write(LogLevel::error, {"quernd", "secrets_refused"},
                         "SIGHUP: the new cluster secrets cannot be used, so the old ones stay in use: " +
                             taken.error().to_string());
    }
    log.write(LogLevel::info, {"quernd", "secrets_taken"},
              fmt::format("SIGHUP: {} cluster secrets are accepted now, and the first one is used: {}",
                          node.config().cluster_secrets.size(), secrets_text(node.config())));
}

void warn_of_other_changes(std::set<std::string> changed, Log& log) {
    for (const char* taken : {"log_level", "log_format", "secret_file", "trace_file"}) changed.erase(taken);
    for (const char* ignored : {"admin_key_id", "admin_secret_file"}) changed.erase(ignored);  // also after a restart
    if (changed.empty()) return;
    log.write(LogLevel::warning, {"quernd", "restart_needed"},
              fmt::format("SIGHUP: these changes need a restart: {}", fmt::join(changed, ", ")));
}

}  // namespace

std::string secrets_text(const node::Config& config) {
    return fingerprints_text(secret_fingerprints(ClusterKeys(config.cluster_secrets)));
}

os::BackgroundRead::Job reload_job(const DaemonConfig& started_with, node::Node& node, os::ProcessLog& log,
                                   TraceFile& trace, node::AdminSecretCheck& admin_secret) {
    const auto take = [&](const Result<DaemonConfig>& fresh, const Result<void>& traceable) {
        if (!fresh) {
            return log.write(LogLevel::error, {"quernd", "configuration_refused"},
                             "SIGHUP: the new configuration and secrets cannot be used, so the old ones stay in use: " +
                                 fresh.error().to_string());
        }
        log.set_style(fresh->log_level, fresh->log_format);
        take_secrets(fresh->node.cluster_secrets, node, log);
        admin_secret.check(fresh->node.admin_key_id, fresh->node.admin_secret);
        if (traceable) {
            trace.use(fresh->trace_file);
        } else {
            log.write(LogLevel::error, {"quernd", "trace_file_refused"},
                      "SIGHUP: tracing is unchanged: " + traceable.error().to_string());
        }
        warn_of_other_changes(changed_fields(started_with.settings, fresh->settings), log);
    };
    return [take, file = started_with.file, overrides = started_with.overrides] {
        Result<DaemonConfig> fresh = load_config(file, overrides);
        const Result<void> traceable = os::check_appendable(fresh ? fresh->trace_file : "");
        return [take, fresh = std::move(fresh), traceable] { take(fresh, traceable); };
    };
}

}  // namespace quern::daemon
