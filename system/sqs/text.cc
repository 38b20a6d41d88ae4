#include "system/sqs/text.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <charconv>

namespace quern::sqs {

namespace {

constexpr std::string_view hex_digits = "0123456789abcdef";

std::optional<std::string> percent_decoded(std::string_view text) {
    std::string bytes;
    bytes.reserve(text.size());
    for (size_t at = 0; at < text.size(); ++at) {
        if (text[at] != '%') {
            bytes += text[at] == '+' ? ' ' : text[at];
            continue;
        }
        if (text.size() - at < 3) return {};
        uint8_t byte = 0;
        const char* digits = text.data() + at + 1;
        if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return {};
        bytes += static_cast<char>(byte);
        at += 2;
    }
    return bytes;
}

}  // namespace

std::optional<int64_t> parse_integer(std::string_view text) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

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

std::string to_base64(std::string_view bytes) {
    std::string text((bytes.size() + 2) / 3 * 4 + 1, '\0');  // libcrypto ends it with a zero
    EVP_EncodeBlock(reinterpret_cast<uint8_t*>(text.data()), as_bytes(bytes).data(), static_cast<int>(bytes.size()));
    text.pop_back();
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.empty()) return std::string();
    const size_t padding = text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0;
    if (text.size() % 4 != 0 || !is_name(text.substr(0, text.size() - padding), text.size(), "+/")) return {};
    std::string bytes(text.size() / 4 * 3, '\0');
    const int size = static_cast<int>(text.size());
    if (EVP_DecodeBlock(reinterpret_cast<uint8_t*>(bytes.data()), as_bytes(text).data(), size) < 0) return {};
    for (size_t i = 0; i < padding; ++i) bytes.pop_back();
    return bytes;
}

std::string percent_encoded(std::string_view bytes, std::string_view kept) {
    std::string text;
    for (const char c : bytes) {
        if (wire::is_name_character(c, "-._~") || kept.find(c) != std::string_view::npos) {
            text += c;
        } else {
            text += fmt::format("%{:02X}", static_cast<uint8_t>(c));
        }
    }
    return text;
}

std::optional<Fields> parse_fields(std::string_view text) {
    Fields fields;
    for (size_t seen = 0; !text.empty(); ++seen) {
        if (seen == fields_max) return {};
        const std::string_view field = text.substr(0, text.find('&'));
        text.remove_prefix(std::min(field.size() + 1, text.size()));
        if (field.empty()) continue;
        const std::string_view raw_name = field.substr(0, field.find('='));
        std::optional<std::string> name = percent_decoded(raw_name);
        std::optional<std::string> value = percent_decoded(field.substr(std::min(raw_name.size() + 1, field.size())));
        if (!name || !value) return {};
        fields.emplace_back(std::move(*name), std::move(*value));
    }
    return fields;
}

}  // namespace quern::sqs
