// Which characters the texts and names of SQS may have. Native clients keep to them in the attributes of a message.
#pragma once

#include <string_view>

namespace quern::wire {

// True for UTF-8 that has only the characters of XML 1.0: #x9, #xA, #xD, #x20-#xD7FF, #xE000-#xFFFD, #x10000-#x10FFFF.
bool is_text(std::string_view bytes);
// True if there are 1 to `bytes_max` characters, each of them a letter or digit of ASCII, or one of `others`.
bool is_name(std::string_view text, size_t bytes_max, std::string_view others);
bool is_name_character(char c, std::string_view others);

}  // namespace quern::wire
