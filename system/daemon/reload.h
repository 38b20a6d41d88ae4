// What a node does on SIGHUP, besides reading its certificate again (certificate_watch.h).
#pragma once

#include "system/daemon/config_file.h"
#include "system/daemon/trace_file.h"
#include "system/node/admin_secret_check.h"
#include "system/os/background_read.h"

namespace quern::daemon {

// Returns a job that reads the configuration again, and takes over the log's level and format, the trace file and the
// cluster's secrets. The log names the other fields that have changed since the start. After a mistake in the file all
// stays as it was.
os::BackgroundRead::Job reload_job(const DaemonConfig& started_with, node::Node& node, os::ProcessLog& log,
                                   TraceFile& trace, node::AdminSecretCheck& admin_secret);

// Returns the secrets' fingerprints in the form in which `quern cluster status` shows them.
std::string secrets_text(const node::Config& config);

}  // namespace quern::daemon
