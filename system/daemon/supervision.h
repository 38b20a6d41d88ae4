// Tells whoever watches this process how it is: the service manager, or the parent if the process is a child
// (parent.h).
#pragma once

#include <string>

#include "system/daemon/config_file.h"
#include "system/daemon/exit_status.h"

namespace quern::daemon {

struct Supervision {
    uint32_t child = 0;  // its number; 0: the process is none
    uint32_t children = 0;
    int ready_descriptor = -1;

    bool is_child() const { return child != 0; }
    // Returns the name under which a child writes into the log; empty for other processes.
    std::string speaker() const;

    void ready() const;
    void stopping() const;

    // Each of these prints one line, and returns the exit status.
    int complain(const Error& error, int status) const;
    // A child also notes in its data directory if the error says that its node was removed.
    int failed(const Error& error, Phase phase, const DaemonConfig& config) const;
    int was_removed(const DaemonConfig& config) const;
};

}  // namespace quern::daemon
