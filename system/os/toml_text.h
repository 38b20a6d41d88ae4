// Finds what has to be refused before toml++ sees it: tables so deep that they overflow the stack, and unquoted
// non-ASCII characters, which it explains badly.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quern::os {

struct TomlMistake {
    size_t line = 0;  // from 1
    std::string reason;
};

// Returns the first one. Strings and comments may contain anything.
std::optional<TomlMistake> find_toml_mistake(std::string_view text);

}  // namespace quern::os
