// The text that a consumer names as an error is shown on other people's terminals.
#pragma once

#include <string>
#include <string_view>

namespace quern::wire {

// Returns any bytes as a line that the cluster takes: cut between two characters, with a blank for each control character
// of ASCII, and '?' for what is no UTF-8, or would break the line or turn its direction.
std::string as_last_error(std::string_view text);

}  // namespace quern::wire
