#include "system/wire/publication.h"

#include <fmt/format.h>

#include <algorithm>

#include "system/base/limits.h"
#include "system/base/telemetry/log.h"
#include "system/wire/characters.h"

namespace quern::wire {

namespace {

constexpr char subject_kind = 5;  // follows the kinds of attributes
constexpr size_t subject_head_bytes = 3;
constexpr size_t subject_characters_max = 100;
constexpr size_t published_name_bytes_max = 256;

bool is_subject(std::string_view text) {
    if (!is_text(text)) return false;
    size_t characters = 0;
    uint8_t previous = 0;
    for (const char c : text) {
        const auto byte = static_cast<uint8_t>(c);
        if (byte < ' ' || byte == 0x7f || (previous == 0xc2 && byte < 0xa0)) return false;
        if ((byte & 0xc0) != 0x80) ++characters;
        previous = byte;
    }
    return characters <= subject_characters_max;
}

std::string flaw_of_published_name(std::string_view name) {
    if (name.empty()) return "The message attribute name must not be empty.";
    if (name.size() > published_name_bytes_max) return "Length of message attribute name must be less than 256 bytes.";
    if (name.starts_with('.')) return "Invalid message attribute name starting with character '.' was found.";
    if (name.ends_with('.')) return "Invalid message attribute name ending with character '.' was found.";
    for (size_t i = 0; i < name.size(); ++i) {
        if (name.substr(i).starts_with("..")) return "Message attribute name can not have successive '.' character.";
        if (is_name_character(name[i], "_-.")) continue;
        uint32_t code = static_cast<uint8_t>(name[i]);
        const size_t following = code < 0xc0 ? 0 : code < 0xe0 ? 1 : code < 0xf0 ? 2 : 3;
        if (following > 0) code &= 0x3fu >> following;
        for (const char c : name.substr(i + 1, following)) code = code << 6 | (static_cast<uint8_t>(c) & 0x3fu);
        return fmt::format(
            "Invalid non-alphanumeric character '#x{:X}' was found in the message attribute name. Can only include "
            "alphanumeric characters, hyphens, underscores, or dots.",
            code);
    }
    return {};
}

// SNS has the rules of SQS, except that names are ASCII, and words most of them differently.
std::string flaw_of_published(const MessageAttribute& one, bool of_system) {
    if (std::string flaw = flaw_of_published_name(one.name); !flaw.empty()) return flaw;
    std::string_view flaw = flaw_of(one, of_system);
    if (flaw.empty()) return {};
    if (!flaw_of({"name", one.type, "1"}, false).empty()) {
        flaw =
            "The message attribute '{0}' has an invalid message attribute type, the set of supported type prefixes is "
            "Binary, Number, and String.";
    } else if (one.value.empty()) {
        flaw =
            "The message attribute '{0}' must contain non-empty message attribute value for message attribute type "
            "'{1}'.";
    } else if (one.type.starts_with("Number") && !flaw_of({"name", one.type, one.value}, false).empty()) {
        flaw = "Could not cast message attribute '{0}' value to number.";
    }
    return fmt::format(fmt::runtime(flaw), one.name, printable(one.type));
}

Result<void> check_published(const AttributeList& sorted, bool of_system) {
    for (const MessageAttribute& one : sorted) {
        if (std::string flaw = flaw_of_published(one, of_system); !flaw.empty()) {
            return fail(ErrorCode::invalid_argument, std::move(flaw));
        }
        if (one.value.size() > limits::message_bytes_max) {
            return fail(Error(ErrorCode::message_too_large, "an attribute is too long", limits::message_bytes_max,
                              static_cast<int64_t>(one.value.size())));
        }
    }
    if (const auto twice = std::ranges::adjacent_find(sorted, {}, &MessageAttribute::name); twice != sorted.end()) {
        return fail(ErrorCode::invalid_argument,
                    fmt::format("The message attribute '{}' is given twice.", twice->name));
    }
    return {};
}

}  // namespace

Result<std::string> encode_publication(Publication publication) {
    const std::string& subject = publication.subject;
    if (!is_subject(subject)) {
        return fail(ErrorCode::invalid_argument,
                    "Subject must be UTF-8 text of at most 100 characters, without line breaks or control characters");
    }
    MessageAttributes& attributes = publication.attributes;
    std::ranges::sort(attributes.user, {}, &MessageAttribute::name);
    if (Result<void> checked = check_published(attributes.user, false); !checked) return fail(checked.error());
    if (Result<void> checked = check_published(attributes.system, true); !checked) return fail(checked.error());
    std::string bytes;
    if (!subject.empty()) {
        bytes = {subject_kind, static_cast<char>(subject.size() & 0xff), static_cast<char>(subject.size() >> 8)};
        bytes += subject;
    }
    encode(attributes, bytes);
    return bytes;
}

std::optional<Publication> decode_publication(std::string_view bytes) {
    Publication publication;
    if (bytes.starts_with(subject_kind)) {
        if (bytes.size() < subject_head_bytes) return std::nullopt;
        const size_t size = static_cast<uint8_t>(bytes[1]) | size_t{static_cast<uint8_t>(bytes[2])} << 8;
        publication.subject = bytes.substr(subject_head_bytes, size);
        if (size == 0 || publication.subject.size() != size || !is_subject(publication.subject)) return std::nullopt;
        bytes.remove_prefix(subject_head_bytes + size);
    }
    std::optional<MessageAttributes> attributes = decode_message_attributes(bytes, SIZE_MAX);
    if (!attributes) return std::nullopt;
    const auto is_sound = [](const MessageAttribute& one) {
        return one.value.size() <= limits::message_bytes_max && flaw_of_published_name(one.name).empty();
    };
    if (!std::ranges::all_of(attributes->user, is_sound) || !std::ranges::all_of(attributes->system, is_sound)) {
        return std::nullopt;
    }
    publication.attributes = std::move(*attributes);
    return publication;
}

size_t counted_bytes(const Publication& publication) {
    size_t bytes = 0;
    for (const MessageAttribute& one : publication.attributes.user) {
        bytes += one.name.size() + one.type.size() + one.value.size();
    }
    return bytes;
}

}  // namespace quern::wire
