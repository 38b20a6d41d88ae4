#include "system/wire/characters.h"

#include <rapidjson/encodings.h>
#include <rapidjson/memorystream.h>

#include <algorithm>
#include <cstdint>

#include "system/base/byte_runs.h"

namespace quern::wire {

bool is_text(std::string_view bytes) {
    const auto needs_decoding = [](auto c) { return (c >= 0x80) | ((c < 0x20) & (c != '\n')); };
    rapidjson::MemoryStream stream(bytes.data(), bytes.size());
    while (stream.Tell() < bytes.size()) {
        if (!needs_decoding(static_cast<uint8_t>(stream.Peek()))) {
            stream.src_ += run_length(bytes.substr(stream.Tell()), needs_decoding);
            continue;
        }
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
