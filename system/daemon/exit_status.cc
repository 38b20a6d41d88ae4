#include "system/daemon/exit_status.h"

#include <csignal>

namespace quern::daemon {

int status_after(const Error& error, Phase phase) {
    // Removal shares its codes with other errors, so only the words tell it apart. The second code is the catalogue's,
    // to a node that was removed before it learned its id. Under other codes the words may be a stranger's.
    const bool proved = error.code == ErrorCode::data_foreign || error.code == ErrorCode::invalid_argument;
    if (proved && error.detail.find(" was removed from the cluster") != std::string::npos) return status_removed;
    // A copy that is started again and again would take the node's place as soon as that restarts.
    if (proved && error.detail.find(" has a copy of its data directory") != std::string::npos) return status_usage;
    switch (error.code) {
        case ErrorCode::data_foreign:
        case ErrorCode::data_version_unknown: return status_hopeless;
        // These may pass. The parent has found all ports free before it started the first child.
        case ErrorCode::io_failed:
        case ErrorCode::no_space:
        case ErrorCode::address_in_use: return status_failed;
        // A start repairs much of what stops a running node, and says so if it cannot.
        default: return phase == Phase::running ? status_failed : status_hopeless;
    }
}

bool is_worth_a_restart(os::ChildExit how) {
    return how.status != status_usage && how.status != status_removed && how.status != status_hopeless;
}

bool is_orderly_stop(os::ChildExit how) {
    // A child that has only just begun, or is about to end, has no handlers for the signals.
    return how.ok() || how.status == status_removed || how.signal == SIGTERM || how.signal == SIGINT;
}

}  // namespace quern::daemon
