// Removes the snapshot files of a group whose replica was erased. One that a peer sent, and that was never installed,
// is known to no record of the log.
#pragma once

#include "system/base/ids.h"
#include "system/io/disk.h"

namespace quern::storage {

// No snapshot of the group may be written until `done` has run. What cannot be removed now goes at the next start.
void remove_snapshots(Disk& disk, GroupId group, Callback<void()> done);

}  // namespace quern::storage
