// Checks the outer form of files: guards, first includes, titles, lengths.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quern::tidy {

// Returns complaints of the form "path:line: what is wrong".
std::vector<std::string> check_header(std::string_view path, std::string_view text);
// `has_own_header` says whether there is a header of the same name beside the source.
std::vector<std::string> check_source(std::string_view path, std::string_view text, bool has_own_header);
// Checks that a document has exactly one "# Title", as its first line.
std::vector<std::string> check_document(std::string_view path, std::string_view text);

struct FunctionLength {
    std::string name;
    size_t line = 0;
    size_t lines = 0;  // from the first line of its head to its closing brace
};
// Measures functions in clang-formatted code: a body begins with " {" at namespace or class level, after a head with
// parentheses.
std::vector<FunctionLength> measure_functions(std::string_view text);

}  // namespace quern::tidy
