// Cuts C++ text into tokens, as far as the rules for drawn bugs need it. Comments and lines for the preprocessor are
// left out.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <vector>

namespace quern::harness {

struct SourceToken {
    std::string_view text;
    size_t at = 0;  // the offset in bytes
    uint32_t line = 0;
    bool space_before = false;
    bool space_after = false;
    size_t partner = 0;  // of a bracket: the index of the other one; else the token's own

    bool is(std::string_view word) const { return text == word; }
    bool is_any(std::initializer_list<std::string_view> words) const;
    bool is_name() const;
    // True for an operator between two operands, which clang-format sets off with spaces.
    bool spaced() const { return space_before && space_after; }
    size_t end() const { return at + text.size(); }
};

// `text` must outlive the tokens. The first and the last token are empty, so that every other one has two neighbours.
std::vector<SourceToken> tokens_of(std::string_view text);

}  // namespace quern::harness
