// Files that hold secrets, one a line.
#pragma once

#include <string>
#include <vector>

#include "system/base/result.h"

namespace quern::os {

constexpr size_t secret_file_bytes_max = size_t{1} << 20;

// Reads the lines that are not blank, at least one. Each has its exact bytes; base/secret_text.h says why. Errors:
// permission_denied: this process may not read the file, or everybody on the machine may; not_found: the file is
// missing or has no line, as before it is provisioned; invalid_argument: it is too large.
// The file's path and what to do are in the text.
Result<std::vector<std::string>> read_secret_file(const std::string& path);

// Does the same for the secrets of a cluster; invalid_argument unless each line has 64 hexadecimal digits.
Result<std::vector<std::vector<uint8_t>>> read_cluster_secrets(const std::string& path);

}  // namespace quern::os
