#include "system/os/misplaced_secret.h"

#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <climits>

#include "system/base/typed_words.h"

namespace quern::os {

namespace {

constexpr size_t secret_characters_min = 24;

bool is_random_text(std::string_view text) {
    if (text.size() < secret_characters_min) return false;
    if (text.find_first_not_of("0123456789abcdefABCDEF\r\n") == std::string_view::npos) return true;
    const auto is_of_base64 = [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '+' || c == '/' || c == '=' || c == '-' || c == '_';
    };
    // Two fifths of random base64 are capitals, and few of a path.
    const auto capitals = std::ranges::count_if(text, [](unsigned char c) { return std::isupper(c) != 0; });
    const bool is_mixed = capitals * 6 >= std::ssize(text) && text.find_first_of("0123456789") != std::string::npos;
    return std::ranges::all_of(text, is_of_base64) && (text.ends_with('=') || is_mixed);
}

// A configuration's directory may have been put in front of it.
bool looks_like_secret(std::string_view path) {
    if (path.size() >= PATH_MAX || path.find("-----BEGIN ") != std::string_view::npos) return true;
    for (size_t from = 0, slash = 0; slash != std::string_view::npos; from = slash + 1) {
        const std::string_view rest = path.substr(from);
        const bool is_web_token = rest.starts_with("eyJ") && std::ranges::count(rest, '.') == 2;
        if (is_web_token || is_random_text(rest)) return true;
        slash = path.find('/', from);
    }
    return false;
}

}  // namespace

Result<void> refuse_secret_as_path(const std::string& path) {
    if (::access(path.c_str(), F_OK) == 0 || errno == EACCES || !looks_like_secret(trim_blanks(path))) return {};
    return fail(Error(ErrorCode::not_found,
                      "the file does not exist, and its name looks like a secret, so it is not shown; put the secret "
                      "into a file, and give that file's name")
                    .with_advice());
}

}  // namespace quern::os
