#include "system/sqs/text.h"

#include <array>
#include <charconv>
#include <cstring>

#include "system/base/telemetry/log.h"

namespace quern::sqs {

namespace {

constexpr auto hex_pairs = [] {
    constexpr std::string_view digits = "0123456789abcdef";
    std::array<std::array<char, 2>, 256> pairs{};
    for (size_t byte = 0; byte < pairs.size(); ++byte) pairs[byte] = {digits[byte / 16], digits[byte % 16]};
    return pairs;
}();

void write_hex(ByteSpan bytes, char* text) {
    for (const uint8_t byte : bytes) std::memcpy(std::exchange(text, text + 2), &hex_pairs[byte], 2);
}

}  // namespace

std::optional<int64_t> parse_integer(std::string_view text) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

std::string readable_text(const std::string& bytes) { return is_text(bytes) ? bytes : printable(bytes, 1024); }

std::string hex(ByteSpan bytes) {
    std::string text(bytes.size() * 2, '0');
    write_hex(bytes, text.data());
    return text;
}

std::string uuid_text(uint64_t high, uint64_t low) {
    const std::array<uint64_t, 2> words{__builtin_bswap64(high), __builtin_bswap64(low)};
    const ByteSpan bytes(reinterpret_cast<const uint8_t*>(words.data()), sizeof(words));
    std::string text(36, '-');
    write_hex(bytes.subspan(0, 4), &text[0]);
    write_hex(bytes.subspan(4, 2), &text[9]);
    write_hex(bytes.subspan(6, 2), &text[14]);
    write_hex(bytes.subspan(8, 2), &text[19]);
    write_hex(bytes.subspan(10), &text[24]);
    return text;
}

}  // namespace quern::sqs
