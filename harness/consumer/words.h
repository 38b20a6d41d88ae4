// Splits the lines of rules and scenario files into words, and quotes any bytes so that they are one word.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"

namespace quern::harness::consumer {

using Words = std::vector<std::string>;

// Removes the first line from `text` and returns it without its line end.
std::string_view take_line(std::string_view& text);

// Spaces and tabs separate words, and a word that starts with # starts a comment. A word that starts with a double
// quote ends at the next one, and may contain \" \\ \n \r \t and \xHH.
Result<Words> split_words(std::string_view line);

// The result is valid UTF-8 without control characters.
std::string quote_word(std::string_view bytes);

// Cuts a longer text at the start of a character, and appends "...".
std::string shortened(std::string_view text, size_t bytes_max);

// Returns "1 fault" or "2 faults".
std::string count_of(size_t count, std::string_view noun);

inline Failure invalid(std::string message) { return fail(ErrorCode::invalid_argument, std::move(message)); }

}  // namespace quern::harness::consumer
