// Reads query strings, and the bodies of forms.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quern::http {

// The fields of a form or of a query string, in their order.
using Fields = std::vector<std::pair<std::string, std::string>>;
constexpr size_t fields_max = 2048;
// Returns nothing if a '%' is not followed by two hexadecimal digits, or there are too many fields. '+' is a space.
std::optional<Fields> parse_fields(std::string_view text);

// Returns the value of the first field with this name.
std::optional<std::string> find_field(const Fields& fields, std::string_view name);

}  // namespace quern::http
