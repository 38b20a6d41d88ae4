#include "system/http/fields.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <cstring>

#include "system/base/byte_runs.h"

namespace quern::http {

namespace {

std::optional<std::string> percent_decoded(std::string_view text) {
    std::string bytes(text.size(), '\0');
    size_t size = 0;
    for (size_t at = 0; at < text.size();) {
        if (text[at] == '+') {
            bytes[size++] = ' ';
            ++at;
        } else if (text[at] == '%') {
            if (text.size() - at < 3) return {};
            uint8_t byte = 0;
            const char* digits = text.data() + at + 1;
            if (std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2) return {};
            bytes[size++] = static_cast<char>(byte);
            at += 3;
        } else {
            const size_t plain = run_length(text.substr(at), [](auto c) { return (c == '%') | (c == '+'); });
            std::memcpy(&bytes[size], &text[at], plain);
            size += plain;
            at += plain;
        }
    }
    bytes.resize(size);
    return bytes;
}

}  // namespace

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

std::optional<std::string> find_field(const Fields& fields, std::string_view name) {
    const auto found = std::ranges::find(fields, name, &Fields::value_type::first);
    return found == fields.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace quern::http
