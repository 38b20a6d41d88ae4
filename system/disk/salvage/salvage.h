// Makes an ordinary backup of the data directories that survive a cluster (docs/operating/recovery.md).
//
// It holds the state of all groups in memory, as a node does, and besides that two WAL segments or one page of the backup.
#pragma once

#include "system/backup/manifest.h"
#include "system/disk/reader/node_files.h"
#include "system/disk/salvage/report.h"

namespace quern::disk {

// `store` is empty. After an error it may have files, but they are no backup. Damage is no error: it goes to `report`.
Result<backup::Manifest> salvage(const std::vector<NodeFiles*>& directories, backup::Store& store, Report& report);

}  // namespace quern::disk
