// quern-disk salvage DIR... --to FOLDER [--key-file FILE]
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace quern::disk {

// Takes the words after "salvage", and returns the exit status; nothing if they are no valid command line.
std::optional<int> run_salvage_command(const std::vector<std::string>& words);

}  // namespace quern::disk
