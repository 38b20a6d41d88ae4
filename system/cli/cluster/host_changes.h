// `quern cluster drain`, `undrain` and `remove` for all nodes of a host.
#pragma once

#include <string>

#include "system/cli/cluster/host_nodes.h"
#include "system/cli/session.h"

namespace quern::cli {

struct HostOrder {
    std::string host;
    HostChange change = HostChange::drain;
    bool wait = false;  // a drain returns when the nodes hold nothing
    bool json = false;
};

// Checks the change for all nodes, makes it for one after the other, and prints the result. An order that was cut
// short may be given again.
Result<void> change_host(Session& session, const HostOrder& order);

}  // namespace quern::cli
