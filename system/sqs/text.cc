#include "system/sqs/text.h"

#include <charconv>

#include "system/base/telemetry/log.h"

namespace quern::sqs {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";

}  // namespace

std::optional<int64_t> parse_integer(std::string_view text) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

std::string readable_text(const std::string& bytes) { return is_text(bytes) ? bytes : printable(bytes, 1024); }

std::string hex(ByteSpan bytes) {
    std::string text(bytes.size() * 2, '0');
    for (size_t i = 0; i < bytes.size(); ++i) {
        text[2 * i] = hex_digits[bytes[i] >> 4];
        text[2 * i + 1] = hex_digits[bytes[i] & 15];
    }
    return text;
}

std::string uuid_text(uint64_t high, uint64_t low) {
    std::string text = "........-....-....-....-............";
    unsigned written = 0;
    for (char& c : text) {
        if (c == '-') continue;
        c = hex_digits[(written < 16 ? high : low) << (written % 16 * 4) >> 60];
        ++written;
    }
    return text;
}

}  // namespace quern::sqs
