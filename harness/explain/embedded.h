// The scripts and style sheets of pages: files in this folder, which the build embeds (system/cmake/embed.cmake).
#pragma once

#include <string>
#include <string_view>

#include "system/base/assert.h"

namespace quern::harness {

// Returns an empty text if there is no such file.
std::string_view embedded_file(std::string_view name);

inline std::string page_file(std::string_view name) {
    const std::string_view text = embedded_file(name);
    QUERN_ASSERT(!text.empty());
    return std::string(text);
}

}  // namespace quern::harness
