#include "system/base/base64.h"

#include <openssl/evp.h>

#include <algorithm>

#include "system/base/buffer.h"

namespace quern {

std::string to_base64(std::string_view bytes) {
    std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');  // libcrypto ends it with a zero
    EVP_EncodeBlock(reinterpret_cast<uint8_t*>(text.data()), as_bytes(bytes).data(), static_cast<int>(bytes.size()));
    text.pop_back();
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.empty()) return std::string();
    const auto is_digit = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '+' || c == '/';
    };
    const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    if (text.size() % 4 != 0 || !std::ranges::all_of(text.substr(0, text.size() - padding), is_digit)) return {};
    std::string bytes(text.size() / 4 * 3, '\0');
    const int size = static_cast<int>(text.size());
    if (EVP_DecodeBlock(reinterpret_cast<uint8_t*>(bytes.data()), as_bytes(text).data(), size) < 0) return {};
    for (size_t i = 0; i < padding; ++i) bytes.pop_back();
    return bytes;
}

}  // namespace quern
