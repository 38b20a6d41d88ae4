#include "harness/drawn/source_tokens.h"

#include <algorithm>
#include <cctype>

namespace quern::harness {

namespace {

bool is_word_letter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool is_blank(char c) { return c == ' ' || c == '\n'; }

// Returns the length up to and with `last`, or that of all the rest.
size_t length_through(std::string_view rest, std::string_view last) {
    const size_t at = rest.find(last);
    return at == rest.npos ? rest.size() : at + last.size();
}

// Returns how many bytes at the beginning of `rest` belong to no token.
size_t skipped_length(std::string_view rest) {
    if (is_blank(rest[0])) return 1;
    if (rest.starts_with("/*")) return length_through(rest, "*/");
    if (rest.starts_with("//")) return length_through(rest, "\n");
    if (rest[0] != '#') return 0;
    size_t length = length_through(rest, "\n");
    while (length < rest.size() && rest[length - 2] == '\\') length += length_through(rest.substr(length), "\n");
    return length;
}

size_t token_length(std::string_view rest) {
    size_t length = 1;
    if (rest.starts_with("R\"(")) return length_through(rest, ")\"");
    if (rest[0] == '"' || rest[0] == '\'') {
        while (length < rest.size() && rest[length] != rest[0]) length += rest[length] == '\\' ? 2 : 1;
        return std::min(length + 1, rest.size());
    }
    if (is_word_letter(rest[0])) {
        const bool number = std::isdigit(static_cast<unsigned char>(rest[0])) != 0;
        const auto goes_on = [number](char c) { return is_word_letter(c) || (number && (c == '\'' || c == '.')); };
        while (length < rest.size() && goes_on(rest[length])) ++length;
        return length;
    }
    for (const std::string_view sign : {"<=>", "<<=", ">>=", "...", "::", "->", "++", "--", "<<", ">>", "<=", ">=",
                                        "==",  "!=",  "&&",  "||",  "+=", "-=", "*=", "/=", "%=", "|=", "&=", "^="}) {
        if (rest.starts_with(sign)) return sign.size();
    }
    return 1;
}

}  // namespace

bool SourceToken::is_any(std::initializer_list<std::string_view> words) const {
    return std::find(words.begin(), words.end(), text) != words.end();
}

bool SourceToken::is_name() const {
    return !text.empty() && (std::isalpha(static_cast<unsigned char>(text[0])) != 0 || text[0] == '_');
}

std::vector<SourceToken> tokens_of(std::string_view text) {
    std::vector<SourceToken> tokens(1);
    std::vector<size_t> open;
    uint32_t line = 1;
    for (size_t at = 0; at < text.size();) {
        const size_t skipped = skipped_length(text.substr(at));
        const std::string_view part = text.substr(at, skipped > 0 ? skipped : token_length(text.substr(at)));
        const size_t end = at + part.size();
        if (skipped == 0) {
            SourceToken token{
                part,         at, line, at > 0 && is_blank(text[at - 1]), end < text.size() && is_blank(text[end]),
                tokens.size()};
            if (token.is_any({"(", "[", "{"})) open.push_back(tokens.size());
            if (token.is_any({")", "]", "}"}) && !open.empty()) {
                std::swap(token.partner, tokens[open.back()].partner);
                open.pop_back();
            }
            tokens.push_back(token);
        }
        line += static_cast<uint32_t>(std::count(part.begin(), part.end(), '\n'));
        at = end;
    }
    tokens.push_back({{}, text.size(), line, false, false, tokens.size()});
    return tokens;
}

}  // namespace quern::harness
