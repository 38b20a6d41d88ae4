#include "system/wire/message_attributes.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "system/base/buffer.h"
#include "system/base/limits.h"
#include "system/base/telemetry/log.h"
#include "system/wire/characters.h"

namespace quern::wire {

namespace {

constexpr std::string_view trace_header = "AWSTraceHeader";
constexpr size_t attribute_name_bytes_max = 256;  // and of a type

// By their kinds, from 1 on. The last is that of system attributes.
constexpr std::array<std::string_view, 4> base_types{"String", "Number", "Binary", "String"};
constexpr size_t base_type_bytes = 6;
// In front of each attribute. It takes the room of the base type, so that sizes are those of SQS.
constexpr size_t attribute_head_bytes = base_type_bytes;
constexpr uint8_t system_kind = 4;

// Returns 0 if the type is none.
uint8_t kind_of_type(std::string_view type) {
    const auto found = std::ranges::find(base_types, type.substr(0, type.find('.')));
    if (found == base_types.end() || type.ends_with('.')) return 0;
    return is_text(type) ? static_cast<uint8_t>(found - base_types.begin() + 1) : 0;
}

bool is_reserved(std::string name) {
    for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    return name.starts_with("aws.") || name.starts_with("amazon.");
}

bool is_number(std::string_view text) {
    const auto skip = [&](std::string_view characters, size_t most) {
        const size_t count = std::min({text.find_first_not_of(characters), text.size(), most});
        text.remove_prefix(count);
        return count;
    };
    constexpr std::string_view digits = "0123456789";
    skip("+-", 1);
    size_t count = skip(digits, SIZE_MAX);
    if (skip(".", 1) == 1) count += skip(digits, SIZE_MAX);
    if (count > 0 && skip("eE", 1) == 1) {
        skip("+-", 1);
        count = skip(digits, 3);
    }
    return count > 0 && text.empty();
}

// Beyond ASCII all counts as a letter from U+00C0 on, whose first byte is above 0xC2.
bool is_attribute_name(std::string name) {
    if (!is_text(name) || name.starts_with('.') || name.ends_with('.') || name.find("..") != std::string::npos)
        return false;
    std::ranges::replace_if(
        name, [](uint8_t byte) { return byte >= 0x80 && byte != 0xc2; }, 'a');
    return is_name(name, attribute_name_bytes_max, "_-.");
}

void encode_one(const MessageAttribute& attribute, uint8_t kind, std::string& content) {
    const size_t size = attribute.value.size();
    QUERN_ASSERT(size < size_t{1} << 24);  // no request is so long
    for (const size_t byte : {size_t{kind}, attribute.name.size() - 1, attribute.type.size() - base_type_bytes, size,
                              size >> 8, size >> 16}) {
        content += static_cast<char>(byte & 0xff);
    }
    content.append(attribute.name).append(attribute.type, base_type_bytes).append(attribute.value);
}

}  // namespace

std::string_view flaw_of(const MessageAttribute& attribute, bool of_system) {
    if (of_system && (attribute.name != trace_header || attribute.type != "String")) {
        return "Message system attribute name '{0}' is invalid.";
    }
    if (attribute.name.size() > attribute_name_bytes_max)
        return "Message (user) attribute name must be shorter than 256 bytes.";
    if (attribute.type.size() > attribute_name_bytes_max)
        return "Message (user) attribute type must be shorter than 256 bytes.";
    if (!is_attribute_name(attribute.name)) {
        return "Message (user) attribute '{0}' needs a name of letters, digits, hyphens and underscores, with single "
               "periods inside.";
    }
    if (is_reserved(attribute.name)) {
        return "You can't use message attribute names beginning with 'AWS.' or 'Amazon'. These strings are reserved "
               "for internal use.";
    }
    if (kind_of_type(attribute.type) == 0) {
        return "The type of message (user) attribute '{0}' is invalid. You must use only the following supported type "
               "prefixes: Binary, Number, String.";
    }
    if (attribute.value.empty())
        return "Message (user) attribute '{0}' must contain a non-empty value of type '{1:.6}'.";
    if (attribute.type.starts_with("Number") && !is_number(attribute.value)) {
        return "Can't cast the value of message (user) attribute '{0}' to a number.";
    }
    if (!attribute.is_binary() && !is_text(attribute.value))
        return "Message (user) attribute '{0}' has characters that are not allowed.";
    return {};
}

void encode(const MessageAttributes& attributes, std::string& content) {
    for (const MessageAttribute& one : attributes.user) encode_one(one, kind_of_type(one.type), content);
    for (const MessageAttribute& one : attributes.system) encode_one(one, system_kind, content);
}

std::optional<MessageAttributes> decode_message_attributes(std::string_view bytes, size_t count_max) {
    MessageAttributes attributes;
    const auto take = [&](size_t size) {
        return std::string(std::exchange(bytes, bytes.substr(size)).substr(0, size));
    };
    while (!bytes.empty()) {
        if (bytes.size() < attribute_head_bytes || !attributes.system.empty()) return {};
        const ByteSpan head = as_bytes(bytes).first(attribute_head_bytes);
        bytes.remove_prefix(head.size());
        const size_t name_bytes = head[1] + size_t{1};
        const size_t value_bytes = head[3] | size_t{head[4]} << 8 | size_t{head[5]} << 16;
        if (head[0] == 0 || head[0] > system_kind || bytes.size() < name_bytes + head[2] + value_bytes) return {};
        MessageAttribute one{take(name_bytes), std::string(base_types[head[0] - 1]) + take(head[2]), take(value_bytes)};
        AttributeList& list = head[0] == system_kind ? attributes.system : attributes.user;
        if (!flaw_of(one, head[0] == system_kind).empty() || list.size() == count_max) return {};
        if (!list.empty() && list.back().name >= one.name) return {};
        list.push_back(std::move(one));
    }
    return attributes;
}

Result<std::string> encode_user_attributes(AttributeList attributes) {
    if (attributes.size() > message_attributes_max) {
        return fail(Error(ErrorCode::invalid_argument, "the message has too many attributes", message_attributes_max,
                          static_cast<int64_t>(attributes.size())));
    }
    std::ranges::sort(attributes, {}, &MessageAttribute::name);
    if (std::ranges::adjacent_find(attributes, {}, &MessageAttribute::name) != attributes.end()) {
        return fail(ErrorCode::invalid_argument, "two attributes of the message have the same name");
    }
    std::string bytes;
    for (const MessageAttribute& one : attributes) {
        if (const std::string_view flaw = flaw_of(one, false); !flaw.empty()) {
            return fail(ErrorCode::invalid_argument,
                        fmt::format(fmt::runtime(flaw), printable(one.name), printable(one.type)));
        }
        if (one.value.size() > limits::message_bytes_max) {
            return fail(Error(ErrorCode::message_too_large, "an attribute is too long", limits::message_bytes_max,
                              static_cast<int64_t>(one.value.size())));
        }
        encode_one(one, kind_of_type(one.type), bytes);
    }
    return bytes;
}

}  // namespace quern::wire
