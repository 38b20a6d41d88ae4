// Words the errors about unknown commands and options. A `path` is a command as typed, such as "quern queue".
#pragma once

#include <string>
#include <vector>

namespace quern::cli {

// Lists the commands directly below `path`: "; available commands: create, list". Empty if there are none.
std::string available_commands(const std::string& path, const std::vector<std::string>& all_paths);

// `word` followed `path`. The suggestion may be from anywhere in `all_paths`.
std::string unknown_command(const std::string& word, const std::string& path,
                            const std::vector<std::string>& all_paths);

// `word` may have a value after "=", which is not shown since it could be a secret. `options` are those of `path`.
std::string unknown_option(const std::string& word, const std::string& path, const std::vector<std::string>& options);

}  // namespace quern::cli
