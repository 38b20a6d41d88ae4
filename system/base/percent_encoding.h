// Percent encoding, as URLs and AWS signatures need it.
#pragma once

#include <string>
#include <string_view>

namespace quern {

// Writes all but the unreserved characters of RFC 3986, and those of `kept`, as %XX.
std::string percent_encoded(std::string_view bytes, std::string_view kept = {});

}  // namespace quern
