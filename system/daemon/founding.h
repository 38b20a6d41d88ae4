// Makes creating a cluster a one-time step (replica/host/membership/joiner.h has the rules). Two empty files matter:
//
//   member-CLUSTER-NODE   outside the data directory, so that it outlives it: this initial member has run before. It is
//                         written beside the configuration, else into $LOGS_DIRECTORY, else beside the data directory.
//   NEW-CLUSTER           in the data directory: an operator's order to create a cluster all the same. The node deletes
//                         it when it sees it, so an order is never carried out twice.
#pragma once

#include "system/daemon/config_file.h"

namespace quern::daemon {

// Leaves the order for the node, whether it is waiting or starts later. Fails with invalid_argument if the node is no
// initial member, or its data directory holds a node.
Result<void> order_new_cluster(const DaemonConfig& config);

// Returns what the node may do if its data directory is empty, and uses up an order.
node::Founding take_founding(const DaemonConfig& config, Log& log);

// Records that an initial member has run. If no place is writable, that is only logged.
void note_membership(const DaemonConfig& config, Log& log);

// While the node waits for its id, passes an order on to it, and has it say why it waits.
class FoundingWatch {
public:
    // All arguments outlive this object. The node has been started.
    FoundingWatch(Env& env, const DaemonConfig& config, node::Node& node);

private:
    void check_later();

    Env& env_;
    const DaemonConfig& config_;
    node::Node& node_;
    OwnedTimer timer_;
};

}  // namespace quern::daemon
