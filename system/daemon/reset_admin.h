// `quernd --reset-admin`: runs node::AdminReset with a node's configuration, beside that node or without it.
#pragma once

#include <string>

#include "system/daemon/config_file.h"

namespace quern::daemon {

// Returns what was done, as text for the operator.
Result<std::string> reset_admin(const DaemonConfig& config, const std::string& user);

}  // namespace quern::daemon
