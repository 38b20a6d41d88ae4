#include "system/os/toml_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "system/base/text_encoding.h"

namespace quern::os {

namespace {

// Each dot in a key opens a table. toml++ bounds only the nesting of brackets.
constexpr size_t nested_dots_max = 1000;

// Returns the position after the string that begins at `at`, or the end of the text.
size_t end_of_toml_string(std::string_view text, size_t at) {
    const char quote = text[at];
    const std::string triple(3, quote);
    const bool is_multi_line = text.substr(at).starts_with(triple);
    for (at += is_multi_line ? 3 : 1; at < text.size(); ++at) {
        if (text[at] == '\\' && quote == '"') {
            ++at;
        } else if (!is_multi_line) {
            if (text[at] == quote || text[at] == '\n') return at + 1;
        } else if (text.substr(at).starts_with(triple)) {
            return std::min(text.find_first_not_of(quote, at), text.size());  // its content may end in quotes
        }
    }
    return text.size();
}

}  // namespace

std::optional<TomlMistake> find_toml_mistake(std::string_view text) {
    if (text.starts_with(utf8_byte_order_mark)) text.remove_prefix(utf8_byte_order_mark.size());
    size_t dots = 0;
    std::vector<size_t> dots_at_brackets;
    for (size_t at = 0; at < text.size();) {
        const auto mistake = [&](std::string reason) {
            return TomlMistake{1 + static_cast<size_t>(std::ranges::count(text.substr(0, at), '\n')),
                               std::move(reason)};
        };
        const char c = text[at];
        if ((static_cast<unsigned char>(c) & 0x80) != 0)
            return mistake("a non-ASCII character outside a quoted string or comment; quote it");
        if (c == '.' && ++dots > nested_dots_max)
            return mistake(fmt::format("tables are nested more than {} deep", nested_dots_max));
        if (c == '[' || c == '{') dots_at_brackets.push_back(dots);
        if (c == ',' || c == '\n') dots = dots_at_brackets.empty() ? 0 : dots_at_brackets.back();
        if ((c == ']' || c == '}') && !dots_at_brackets.empty()) dots_at_brackets.pop_back();
        at = c == '#' ? text.find('\n', at) : c == '"' || c == '\'' ? end_of_toml_string(text, at) : at + 1;
    }
    return std::nullopt;
}

}  // namespace quern::os
