#include "system/wire/last_error_text.h"

#include "system/base/limits.h"
#include "system/wire/characters.h"

namespace quern::wire {

std::string as_last_error(std::string_view text) {
    std::string line;
    while (!text.empty()) {
        const auto first = static_cast<unsigned char>(text.front());
        const std::string_view one = text.substr(0, first < 0xc0 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
        const auto within = [one](std::string_view low, std::string_view high) { return low <= one && one <= high; };
        // These are U+0080 to U+009F, U+2028 to U+202E, and U+2066 to U+2069.
        const bool steers = within("\xc2\x80", "\xc2\x9f") || within("\xe2\x80\xa8", "\xe2\x80\xae") ||
                            within("\xe2\x81\xa6", "\xe2\x81\xa9");
        const bool is_whole = is_text(one);
        const std::string_view shown = first < ' ' || first == 0x7f ? " " : is_whole && !steers ? one : "?";
        if (line.size() + shown.size() > limits::last_error_bytes_max) break;
        line += shown;
        text.remove_prefix(is_whole ? one.size() : 1);
    }
    return line;
}

}  // namespace quern::wire
