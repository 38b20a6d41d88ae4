#include "system/wire/characters.h"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include <algorithm>
#include <cstdint>
#include <cstring>

namespace quern::wire {

bool is_text(std::string_view bytes) {
    // Eight bytes are passed at once while all of them are 0x20 to 0x7f.
    for (uint64_t word = 0; bytes.size() >= sizeof(word); bytes.remove_prefix(sizeof(word))) {
        std::memcpy(&word, bytes.data(), sizeof(word));
        if (((word | (word - 0x2020202020202020)) & 0x8080808080808080) != 0) break;
    }
    rapidjson::MemoryStream stream(bytes.data(), bytes.size());
    while (stream.Tell() < bytes.size()) {
        unsigned c = 0;
        if (!rapidjson::UTF8<>::Decode(stream, &c)) return false;
        if (c < 0x20 ? c != '\t' && c != '\n' && c != '\r' : c == 0xfffe || c == 0xffff) return false;
    }
    return true;
}

bool is_name(std::string_view text, size_t bytes_max, std::string_view others) {
    return !text.empty() && text.size() <= bytes_max &&
           std::ranges::all_of(text, [others](char c) { return is_name_character(c, others); });
}

bool is_name_character(char c, std::string_view others) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.find(c) != std::string_view::npos;
}

}  // namespace quern::wire
