// The fuzz targets of the program fuzz-replay, by name. tests/join_files.cmake adds each NAME_fuzz.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace quern::fuzz {

using Target = int (*)(const uint8_t* data, size_t size);

std::map<std::string, Target>& targets();

}  // namespace quern::fuzz
