// The files of system/console/page, packed with gzip. system/cmake/console.cmake puts them into the program.
#pragma once

#include <string_view>

namespace quern::console {

// Returns an empty text if there is no such file.
std::string_view embedded_file(std::string_view name);

}  // namespace quern::console
