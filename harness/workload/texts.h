// Turns the numbers of planned operations into text. Some of the texts have the greatest length that is allowed, and some
// have characters that JSON, XML or URLs must escape.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace quern::harness {

// Returns a group, deduplication or attempt id that starts with `letter`. Empty for the number 0.
std::string id_text(char letter, uint32_t number);
std::string tag_key_text(uint32_t number);
// These are empty for the number 0.
std::string tag_value_text(uint32_t number);
std::string error_text(uint32_t number);

struct MessageName {
    uint32_t client = 0;
    uint32_t ordinal = 0;
    uint32_t entry = 0;
    uint32_t attributes = 0;  // how many the message has
};
// Returns 16 characters that spell the name.
std::string header_text(const MessageName& name);
// Returns a body that is valid SQS text and starts with as much of the header as fits.
std::string body_text(std::string_view header, size_t size);
// Returns the encoded message attributes that a header announces. They contain the header, so no two messages have the
// same ones. Only messages with small bodies get a trace header, since it does not count toward the maximum size.
std::string attributes_text(std::string_view header, size_t body_bytes);

}  // namespace quern::harness
