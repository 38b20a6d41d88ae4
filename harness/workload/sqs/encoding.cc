#include "harness/workload/sqs/encoding.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <array>
#include <charconv>

#include "system/base/assert.h"
#include "system/base/mac.h"

namespace quern::harness::aws {

std::string to_hex(ByteSpan bytes) {
    std::string text;
    text.reserve(2 * bytes.size());
    for (const uint8_t byte : bytes) {
        text += "0123456789abcdef"[byte >> 4];
        text += "0123456789abcdef"[byte & 15];
    }
    return text;
}

std::string to_base64(std::string_view bytes) {
    std::string text(bytes.size() / 3 * 4 + 5, '\0');
    auto* out = reinterpret_cast<uint8_t*>(text.data());
    text.resize(static_cast<size_t>(EVP_EncodeBlock(out, as_bytes(bytes).data(), static_cast<int>(bytes.size()))));
    return text;
}

std::optional<std::string> from_base64(std::string_view text) {
    if (text.empty()) return std::string();
    std::string bytes(text.size(), '\0');
    auto* out = reinterpret_cast<uint8_t*>(bytes.data());
    const int size = EVP_DecodeBlock(out, as_bytes(text).data(), static_cast<int>(text.size()));
    if (size < 3) return std::nullopt;
    bytes.resize(static_cast<size_t>(size) - (text.ends_with("==") ? 2 : text.ends_with('=') ? 1 : 0));
    return to_base64(bytes) == text ? std::optional(std::move(bytes)) : std::nullopt;
}

std::string percent_encoded(std::string_view bytes) {
    std::string text;
    text.reserve(bytes.size() + bytes.size() / 4);
    for (const char c : bytes) {
        const bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
        if (is_letter || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '_' || c == '~') {
            text += c;
        } else {
            text += '%';
            text += "0123456789ABCDEF"[static_cast<uint8_t>(c) >> 4];
            text += "0123456789ABCDEF"[c & 15];
        }
    }
    return text;
}

std::optional<int64_t> to_integer(std::string_view text) {
    int64_t value = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    return error == std::errc() && end == text.data() + text.size() ? std::optional(value) : std::nullopt;
}

std::string sha256_hex(std::string_view bytes) { return to_hex(sha256_digest(as_bytes(bytes))); }

std::string md5_hex(std::string_view bytes) {
    static const EVP_MD* const md5 = EVP_MD_fetch(nullptr, "MD5", "-fips");
    std::array<uint8_t, 16> digest{};
    const int done = EVP_Digest(bytes.data(), bytes.size(), digest.data(), nullptr, md5, nullptr);
    QUERN_ASSERT(done == 1);
    return to_hex(digest);
}

std::string md5_hex(const wire::AttributeList& attributes) {
    std::string bytes;
    const auto append = [&bytes](const std::string& field) {
        for (int shift = 24; shift >= 0; shift -= 8) bytes += static_cast<char>(field.size() >> shift);
        bytes += field;
    };
    for (const wire::MessageAttribute& attribute : attributes) {
        append(attribute.name);
        append(attribute.type);
        bytes += attribute.type.starts_with("Binary") ? '\2' : '\1';
        append(attribute.value);
    }
    return md5_hex(bytes);
}

std::string to_text(Uuid uuid) {
    return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", uuid.high >> 32, uuid.high >> 16 & 0xffff,
                       uuid.high & 0xffff, uuid.low >> 48, uuid.low << 16 >> 16);
}

std::optional<Uuid> to_uuid(std::string_view text) {
    if (text.size() != 36) return std::nullopt;
    Uuid uuid;
    for (size_t at = 0; at < text.size(); ++at) {
        const bool is_hyphen = at == 8 || at == 13 || at == 18 || at == 23;
        const size_t digit = std::string_view("0123456789abcdef-").find(text[at]);
        if (is_hyphen ? digit != 16 : digit >= 16) return std::nullopt;
        uint64_t& half = at < 18 ? uuid.high : uuid.low;
        if (!is_hyphen) half = half << 4 | digit;
    }
    return uuid;
}

// The UUID has 60 bits of the queue around its version, and 62 of the sequence number after its variant.
std::optional<queue::MessageId> to_message_id(std::string_view text, ClusterId cluster) {
    const std::optional<Uuid> uuid = to_uuid(text);
    if (!uuid || (uuid->high >> 12 & 15) != 4 || uuid->low >> 62 != 2) return std::nullopt;
    const uint64_t queue = (uuid->high >> 16 << 12 | (uuid->high & 0xfff)) ^ cluster.high;
    return queue::MessageId{QueueId(queue << 4 >> 4), MessageSeq((uuid->low ^ cluster.low) << 2 >> 2)};
}

}  // namespace quern::harness::aws
