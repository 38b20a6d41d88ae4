// `quern dev add` and `quern dev remove`. The processes belong to the `quern dev` that runs: it starts what dev.toml
// names, and erases what the cluster has removed. So a change that was begun goes on, or can be asked for again,
// whichever process ends meanwhile.
#pragma once

#include <string>

#include "system/base/ids.h"
#include "system/base/result.h"
#include "system/cli/options.h"

namespace quern::cli {

// Returns when the node has joined. `port` is the first of its three, or 0 for those after the other nodes'.
Result<int> add_dev_node(const GlobalOptions& global, const std::string& directory, uint16_t port);
// Returns when the node's replicas have moved, the cluster has removed it, and its data is erased.
Result<int> remove_dev_node(const GlobalOptions& global, const std::string& directory, NodeId node);

}  // namespace quern::cli
