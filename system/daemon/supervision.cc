#include "system/daemon/supervision.h"

#include <fmt/format.h>

#include <cstdio>

#include "system/daemon/child_data.h"
#include "system/os/process/ready_pipe.h"
#include "system/os/process/sd_notify.h"

namespace quern::daemon {

std::string Supervision::speaker() const { return is_child() ? fmt::format("child {}", child) : std::string(); }

// Starting the node by hand works as well, so the notifier's result does not matter.
void Supervision::ready() const {
    if (is_child()) return os::tell_ready(ready_descriptor);
    (void)os::ServiceNotifier::from_environment().ready();
}

void Supervision::stopping() const {
    if (!is_child()) (void)os::ServiceNotifier::from_environment().stopping();
}

int Supervision::complain(const Error& error, int status) const {
    fmt::print(stderr, "{}quernd: {}\n", is_child() ? "[" + speaker() + "] " : "", error.to_string());
    return status;
}

int Supervision::failed(const Error& error, Phase phase, const DaemonConfig& config) const {
    const int status = status_after(error, phase);
    if (!is_child()) return complain(error, status == status_removed ? status_removed : status_failed);
    if (status == status_hopeless && child == 1) {
        complain(error, status);
        fmt::print(stderr, "[{}] quernd: if you empty {}, keep the child-* directories: they hold other nodes\n",
                   speaker(), config.data_directory);
        return status;
    }
    if (status != status_removed) return complain(error, status);
    note_removal(config.data_directory);
    return was_removed(config);
}

int Supervision::was_removed(const DaemonConfig& config) const {
    // The data directory of the first child has those of the others in it.
    const std::string text = fmt::format(
        "its node was removed from the cluster; to start a new one, delete everything in {}{} and restart quernd",
        config.data_directory, child == 1 ? " except the child-* directories," : "");
    return complain(Error(ErrorCode::data_foreign, text).with_advice(), status_removed);
}

}  // namespace quern::daemon
