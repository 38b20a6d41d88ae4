// Reads the write-ahead log and the snapshots in the data folder of a stopped node, or removes the folder.
#pragma once

#include <string>

#include "harness/stopped/stopped_snapshot.h"
#include "system/base/result.h"

namespace quern::harness::chaos {

// Reads the log; it is empty if the folder has none. The error io_failed names what cannot be read.
Result<StoppedLog> read_stopped_log(const std::string& data_folder);
// Reads the snapshots that are whole, and skips the others.
std::vector<StoppedSnapshot> read_stopped_snapshots(const std::string& data_folder);

// Removes the folder of a stopped node, so that no loss of power brings it back. The error is io_failed.
Result<void> remove_data_folder(const std::string& data_folder);

}  // namespace quern::harness::chaos
