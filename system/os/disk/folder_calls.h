// Blocking calls on names below the data directory, made on disk lanes. `root` is a descriptor of
// the data directory; paths have been checked.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "system/io/disk.h"

namespace quern::os {

// Opens a file for reading and writing, and returns its descriptor. Missing folders are made, and made durable.
Result<int> open_file(int root, const std::string& path, OpenMode mode);
// Opens a file that exists for writes past the page cache. Returns -1 if that is not possible.
int open_direct(int root, const std::string& path);
Result<void> rename_file(int root, const std::string& from, const std::string& to);
// Removes the name at once. The blocks of a large file are freed in steps, unless it has another name or is open.
Result<void> remove_file(int root, const std::string& path);
// Lists the files of a folder (no folders), sorted, without the lock file.
Result<std::vector<std::string>> list_folder(int root, const std::string& folder);
Result<void> sync_folder(int root, const std::string& folder);
// Syncs the folder, and the folders above it, so that its own name is durable, too: it may have been made by a process
// that died before it could sync that name. `anchored` holds the folders whose names are durable, which need no further
// sync. This call adds to it.
Result<void> sync_folder_and_way(int root, const std::string& folder, std::set<std::string>& anchored);
Result<DiskSpace> space_of(int root);

}  // namespace quern::os
