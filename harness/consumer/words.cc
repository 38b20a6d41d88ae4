#include "harness/consumer/words.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

namespace quern::harness::consumer {

namespace {

constexpr std::string_view escape_letters = "\"\\nrt";
constexpr std::string_view escaped_bytes = "\"\\\n\r\t";
constexpr size_t line_words_max = 100'000;

bool is_blank(char c) { return c == ' ' || c == '\t'; }
bool is_control(char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }

// Returns the length of the multi-byte UTF-8 character at the start of `bytes`, or 0 (RFC 3629, section 4).
size_t multibyte_length(std::string_view bytes) {
    const auto at = [bytes](size_t i) { return i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0; };
    const int lead = at(0);
    if (lead < 0xc2 || lead > 0xf4) return 0;
    const size_t length = lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
    const int least = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
    const int most = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
    if (at(1) < least || at(1) > most) return 0;
    for (size_t i = 2; i < length; ++i) {
        if (at(i) < 0x80 || at(i) > 0xbf) return 0;
    }
    return length;
}

// `rest` starts after the backslash.
Result<char> take_escape(std::string_view& rest) {
    if (const size_t i = rest.empty() ? rest.npos : escape_letters.find(rest[0]); i != rest.npos) {
        rest.remove_prefix(1);
        return escaped_bytes[i];
    }
    unsigned char byte = 0;
    if (rest.size() < 3 || rest[0] != 'x' || std::from_chars(&rest[1], &rest[1] + 2, byte, 16).ptr != &rest[1] + 2)
        return invalid(R"(unknown escape; use \" \\ \n \r \t or \xHH)");
    rest.remove_prefix(3);
    return static_cast<char>(byte);
}

// `rest` starts at the opening quote.
Result<std::string> take_quoted(std::string_view& rest) {
    std::string word;
    rest.remove_prefix(1);
    while (!rest.empty() && rest[0] != '"') {
        Result<char> byte = rest[0];
        rest.remove_prefix(1);
        if (*byte == '\\') byte = take_escape(rest);
        if (!byte) return fail(byte.error());
        word += *byte;
    }
    if (rest.empty()) return invalid("the closing quote is missing");
    rest.remove_prefix(1);
    if (!rest.empty() && !is_blank(rest[0])) return invalid("a space must follow the closing quote");
    return word;
}

}  // namespace

std::string_view take_line(std::string_view& text) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

Result<Words> split_words(std::string_view line) {
    if (std::ranges::any_of(line, [](char c) { return is_control(c) && c != '\t'; }))
        return invalid("the line contains a control character");
    Words words;
    while (words.size() <= line_words_max) {
        while (!line.empty() && is_blank(line[0])) line.remove_prefix(1);
        if (line.empty() || line[0] == '#') return words;
        if (line[0] == '"') {
            Result<std::string> word = take_quoted(line);
            if (!word) return fail(word.error());
            words.push_back(std::move(*word));
        } else {
            words.emplace_back(line.substr(0, line.find_first_of(" \t")));
            line.remove_prefix(words.back().size());
        }
    }
    return invalid(fmt::format("the line has more than {} words", line_words_max));
}

std::string quote_word(std::string_view bytes) {
    std::string word = "\"";
    while (!bytes.empty()) {
        const char c = bytes[0];
        const size_t length = multibyte_length(bytes);
        if (length > 0) {
            word += bytes.substr(0, length);
        } else if (const size_t i = escaped_bytes.find(c); i != bytes.npos) {
            word += {'\\', escape_letters[i]};
        } else if (is_control(c) || static_cast<unsigned char>(c) >= 0x80) {
            word += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
        } else {
            word += c;
        }
        bytes.remove_prefix(std::max<size_t>(length, 1));
    }
    return word + '"';
}

std::string shortened(std::string_view text, size_t bytes_max) {
    if (text.size() <= bytes_max) return std::string(text);
    while (bytes_max > 0 && (static_cast<unsigned char>(text[bytes_max]) & 0xc0U) == 0x80U) --bytes_max;
    return std::string(text.substr(0, bytes_max)) + "...";
}

std::string count_of(size_t count, std::string_view noun) {
    return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace quern::harness::consumer
