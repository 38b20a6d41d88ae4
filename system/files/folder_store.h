// Keeps backups in a local directory.
#pragma once

#include <memory>
#include <string>

#include "system/backup/store.h"

namespace quern::files {

// The folder and those below it are made when they are needed, for their owner alone.
std::unique_ptr<backup::Store> open_folder_store(std::string folder);

}  // namespace quern::files
