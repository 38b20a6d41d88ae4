// Checks that the data directory's file system is large enough for a full disk to accept sends again once its messages
// are deleted.
#pragma once

#include <cstdint>

#include "system/daemon/config_file.h"

namespace quern::daemon {

// Returns the space that `nodes` nodes need on one file system. Without messages each keeps its current WAL segment and
// the spares, and less than another segment of snapshots and garbage. The rest must end the state `hard`.
uint64_t smallest_disk_bytes(const storage::Options& options, uint32_t nodes);

// True if the data directory holds a node, or those of other cores do. Such a host starts on a disk of any size.
// A node that never got an ID holds nothing, and a superblock that cannot be read may belong to any node.
bool holds_node_data(const DaemonConfig& config);

// Fails with no_space if the free space and the data directory's own files together are less than the smallest disk.
// The directory need not exist. A file system that cannot be asked passes.
Result<void> check_disk_size(const DaemonConfig& config, uint32_t nodes);

}  // namespace quern::daemon
