#include "harness/workload/texts.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "harness/plan/planned_operation.h"
#include "system/base/checksum.h"
#include "system/base/limits.h"
#include "system/base/prng.h"
#include "system/wire/message_attributes.h"

namespace quern::harness {

namespace {

constexpr std::string_view punctuation_marks = R"(!"#$%&'()*+,-./:;<=>?@[\]^_`{|}~)";
constexpr std::string_view line_to_escape = " \"\\/<a>&amp;'%20+=;]]> \u00e9\u20ac\U0001f600";
constexpr std::string_view body_to_escape = "\t\r\n\r\\u0041&#13;\u2028\ud7ff\ue000\ufffd\U0010ffff\n";
constexpr size_t traced_body_bytes_max = 400;

// The number comes last, so that long texts differ only at their ends.
std::string numbered_text(char letter, uint32_t number, std::string_view awkward, size_t bytes_max) {
    const std::string digits = std::to_string(number);
    std::string text(1, letter);
    if (number % 16 == 5) text += awkward;
    if (number % 16 == 6) text.resize(bytes_max - digits.size(), '_');
    return text + digits;
}

// Sorted by name.
const wire::AttributeList& further_attributes() {
    static const wire::AttributeList list = {
        {"A.b-c_d", "String", std::string(line_to_escape)},
        {"B", "Binary", std::string("\0\xff\xfe+/=\n", 7)},
        {"N", "Number", "-1.50e+10"},
        {"a.x", "Binary.png", "\x89PNG\xfb\xff"},
        {"a.y", "Number.int", "007"},
        {"ab", "String.json", R"({"a":"b"})"},
        {"t", "String", " x\r\n"},
        {std::string(256, 'v'), "String", "v"},
        {"\u00e9", "String", "\u00fc"},
    };
    return list;
}

}  // namespace

std::string id_text(char letter, uint32_t number) {
    return number == 0 ? "" : numbered_text(letter, number, punctuation_marks, limits::label_id_bytes_max);
}

std::string tag_key_text(uint32_t number) {
    return numbered_text('k', number, line_to_escape, limits::tag_key_bytes_max);
}

std::string tag_value_text(uint32_t number) {
    return number == 0 ? "" : numbered_text('v', number, line_to_escape, limits::tag_value_bytes_max);
}

std::string error_text(uint32_t number) {
    return number == 0 ? "" : numbered_text('e', number, line_to_escape, limits::last_error_bytes_max);
}

std::string header_text(const MessageName& name) {
    // The lowest digits come first, so that short bodies mostly differ too.
    uint64_t bits = name.ordinal | uint64_t{name.client} << 32 | uint64_t{name.entry} << 48;
    std::string header(unique_message_bytes, static_cast<char>('A' + name.attributes));
    for (size_t i = 0; i + 1 < header.size(); ++i, bits >>= 4) header[i] = "0123456789abcdef"[bits & 15];
    return header;
}

std::string body_text(std::string_view header, size_t size) {
    std::string body(header.substr(0, size));
    Prng random(hash64(as_bytes(header)));
    const bool awkward = random.chance(1, 3);
    for (const std::string_view text : {line_to_escape, body_to_escape}) {
        if (awkward && body.size() + text.size() <= size) body += text;
    }
    size_t at = body.size();
    const bool has_filler = at < size;
    body.resize(size);
    for (; at < size; at += sizeof(uint64_t)) {
        const uint64_t letters = (random.next() & 0x0f0f0f0f0f0f0f0f) + 0x6161616161616161;
        std::memcpy(body.data() + at, &letters, std::min(sizeof letters, size - at));
    }
    if (awkward && has_filler) body.back() = ' ';
    return body;
}

std::string attributes_text(std::string_view header, size_t body_bytes) {
    if (header.size() < unique_message_bytes) return {};
    header = header.substr(0, unique_message_bytes);
    const auto count = static_cast<size_t>(header.back() - 'A');
    if (count == 0 || count > planned_attributes_max) return {};
    Prng random(~hash64(as_bytes(header)));
    wire::MessageAttributes attributes;
    attributes.user.push_back({"0", "String", std::string(header)});
    size_t left = further_attributes().size();
    for (const wire::MessageAttribute& one : further_attributes()) {
        if (random.below(left--) < count - attributes.user.size()) attributes.user.push_back(one);
    }
    if (body_bytes <= traced_body_bytes_max && random.chance(1, 3)) {
        attributes.system.push_back({"AWSTraceHeader", "String", "Root=1-" + std::string(header) + ";Sampled=1"});
    }
    std::string bytes;
    wire::encode(attributes, bytes);
    return bytes;
}

}  // namespace quern::harness
