#include "system/daemon/supervision.h"

#include <fmt/format.h>

#include "system/daemon/child_data.h"
#include "system/os/process/bounded_exit.h"
#include "system/os/process/ready_pipe.h"
#include "system/os/process/sd_notify.h"

namespace quern::daemon {

namespace {

std::string node_text(const DaemonConfig& config) {
    const Result<storage::Superblock> found = identity_in(config.data_directory);
    const NodeId node = found ? found->node : config.node.self;
    return node ? fmt::format("node {}", node.value) : "this node";
}

// The data directory of the first child has those of the others in it.
std::string contents_text(const DaemonConfig& config, const Supervision& supervision) {
    if (supervision.child != 1) return config.data_directory;
    return fmt::format("everything in {} except the child-* directories", config.data_directory);
}

// Adds what to do with a data directory that the node cannot run from. Nothing here shows that its data is elsewhere.
Error with_advice_on_data(Error error, const DaemonConfig& config, const Supervision& supervision) {
    if (error.code != ErrorCode::corrupt && error.code != ErrorCode::data_foreign) return error;
    if (error.code == ErrorCode::corrupt && error.advises) return error;
    if (const Result<storage::Superblock> found = identity_in(config.data_directory); found && !found->node)
        return error;
    if (error.code == ErrorCode::data_foreign && !error.advises) {
        error.detail += fmt::format("; {}", error_info(error.code).next_step);
    }
    error.detail += fmt::format(
        ". Keep {0}, the data directory of {1}: it may hold the last copy of messages, and `quern-disk salvage {0} "
        "--to "
        "FOLDER` makes a backup of it",
        config.data_directory, node_text(config));
    if (error.code == ErrorCode::corrupt) {
        error.detail += fmt::format(
            ". If `quern cluster status` shows a leader for every group, move {} aside, and the node will join again",
            contents_text(config, supervision));
    }
    return std::move(error).with_advice();
}

}  // namespace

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
    os::print_to_stderr(fmt::format("{}quernd: {}\n", is_child() ? "[" + speaker() + "] " : "", error.to_string()));
    return status;
}

int Supervision::failed(const Error& error, Phase phase, const DaemonConfig& config) const {
    const int status = status_after(error, phase);
    if (status == status_removed) {
        if (is_child()) note_removal(config.data_directory);
        return was_removed(config);
    }
    return complain(with_advice_on_data(error, config, *this),
                    is_child() || status == status_usage ? status : status_failed);
}

// A node is removed only once all of its groups have settled without it, so its data is provably elsewhere.
int Supervision::was_removed(const DaemonConfig& config) const {
    const std::string text = fmt::format(
        "{} was removed from the cluster, and other nodes hold its data; to start a new node here, move {} aside{}",
        node_text(config), contents_text(config, *this),
        is_child() ? " and restart quernd" : " and name a running node in `join`");
    return complain(Error(ErrorCode::data_foreign, text).with_advice(), status_removed);
}

}  // namespace quern::daemon
