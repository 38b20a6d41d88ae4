// Says which nodes the data directories of a host hold. It takes no lock, so it also works while they run.
//
// A child that learns that its node was removed writes the node's id into the file REMOVED of its data directory. Only
// such a directory, or one without a node, may be left out when `cores` is lowered.
#pragma once

#include <string>

#include "system/daemon/config_file.h"
#include "system/storage/superblock_file.h"

namespace quern::daemon {

// Returns the superblock. Its node is 0 if the directory has no node, or one that never got an id and so holds nothing.
// An error means that it may hold anything.
Result<storage::Superblock> identity_in(const std::string& directory);
// Does the same for the first node in a host's data directory or in those of its children.
Result<storage::Superblock> first_identity_below(const std::string& data);

// Notes that the node in this directory was removed. The note is not synced: a node that lacks it is told again.
void note_removal(const std::string& directory);
// True if the directory holds a node, and the note names that one.
bool holds_removed_node(const std::string& directory);

// Checks that no node would be abandoned if only `count` children ran. The error invalid_argument says what to do.
Result<void> check_none_left_out(const DaemonConfig& config, uint32_t count);

// True if a founder has an empty directory, while another child shows that the cluster exists. The founder would ask
// only its list, in which nobody else may know of it any more.
bool founder_must_join(const DaemonConfig& config, uint32_t count);

}  // namespace quern::daemon
