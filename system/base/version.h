// The version of all programs. CMakeLists.txt has the same.
#pragma once

namespace quern {

constexpr const char* program_version = "0.1.0";

}  // namespace quern
