// Decides what a relative path in a configuration means. It starts at the file's directory, or at the working directory
// if it comes from an override. The first release started all of them at the working directory, so a path that only
// leads to something from the other of these two places is still found there, with a warning.
#pragma once

#include <string>

#include "system/base/result.h"

namespace quern::daemon {

struct DaemonConfig;

struct PathPlaces {
    std::string usual;
    std::string other{};  // empty: there is only one place
    bool overridden = false;
};
// `file` is the path of the configuration.
PathPlaces places_of(const std::string& value, const std::string& file, bool overridden);

struct PathChoice {
    std::string path;
    std::string warning{};  // continues a sentence that begins with the key; empty: none
};
PathChoice choose_file_to_read(const PathPlaces& places);
PathChoice choose_file_to_write(const PathPlaces& places);
// Never chooses an empty directory if the other one holds this node's data. Fails with invalid_argument if both do.
Result<PathChoice> choose_data_directory(const PathPlaces& places, const DaemonConfig& config);

}  // namespace quern::daemon
