// Base64 as in RFC 4648, section 4, with padding.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quern {

std::string to_base64(std::string_view bytes);
// Returns nothing if the text lacks its padding or has other characters, including white space.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace quern
