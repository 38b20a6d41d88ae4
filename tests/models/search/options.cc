#include "tests/models/search/options.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>

namespace quern::models {

void Options::add(std::string_view name, std::function<bool(std::string_view)> take) {
    options_.push_back({name, std::move(take)});
}

void Options::add_words(std::string_view name, bool value, std::vector<Word> words) {
    add(name, [value, known = std::move(words)](std::string_view text) {
        const auto word = std::ranges::find(known, text, &Word::text);
        if (word == known.end()) return false;
        *word->variable = value;
        return true;
    });
}

bool Options::parse(std::span<char*> arguments) const {
    for (size_t index = 1; index < arguments.size(); index += 2) {
        const std::string_view name = arguments[index];
        const std::string_view value = index + 1 < arguments.size() ? arguments[index + 1] : "";
        const auto option = std::ranges::find(options_, name, &Option::name);
        if (option != options_.end() && option->take(value)) continue;
        fmt::print(stderr, "cannot take `{} {}`: tests/models/README.md lists the options\n", name, value);
        return false;
    }
    return true;
}

bool Options::parse_number(std::string_view text, uint64_t& number) {
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, number);
    return error == std::errc() && stop == end;
}

}  // namespace quern::models
