// Text inside XML and HTML.
#pragma once

#include <string>
#include <string_view>

namespace quern::harness {

// Escapes text for an element, or for an attribute in double quotes.
inline std::string markup_escaped(std::string_view text) {
    std::string out;
    for (const char c : text) {
        switch (c) {
            case '<': out += "&lt;"; break;
            case '>': out += "&gt;"; break;
            case '&': out += "&amp;"; break;
            case '"': out += "&quot;"; break;
            default: out += c;
        }
    }
    return out;
}

}  // namespace quern::harness
