// Which room may include what (docs/internals/architecture.md), as a table.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quern::tidy {

// Returns one complaint per line: "path:line: what is wrong". Files outside of the rooms (tests, bench) may include
// anything.
std::vector<std::string> check_includes(std::string_view path, std::string_view text);

}  // namespace quern::tidy
