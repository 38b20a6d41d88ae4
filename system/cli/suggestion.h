// Guesses which option, command or key the user meant.
#pragma once

#include <string>
#include <vector>

#include "system/base/closest_word.h"
#include "system/base/typed_words.h"

namespace quern::cli {

constexpr const char* fifo_advice = "a name that ends in .fifo makes a FIFO queue";
constexpr const char* fifo_topic_advice = "a name that ends in .fifo makes a FIFO topic";

inline std::string bare_letters(std::string_view name) {
    std::string letters = to_lower_ascii(name.substr(0, compared_word_bytes_max));
    std::erase_if(letters, [](char c) { return c == '-' || c == '_'; });
    return letters;
}

// True for "ls" and "list": `typed` has the first letter of `name`, and at least half of its letters in order.
inline bool abbreviates(std::string_view typed, std::string_view name) {
    if (typed.empty() || 2 * typed.size() < name.size() || !name.starts_with(typed.front())) return false;
    for (const char c : name) typed.remove_prefix(typed.starts_with(c) ? 1 : 0);
    return typed.empty();
}

// Returns one of `names`, or nothing if none is similar. Case, - and _ do not count. A slip of one key ranks first,
// then a name with further words (--visibility-timeout), an abbreviation, and a worse misspelling.
inline std::string likely_meant(std::string_view word, const std::vector<std::string>& names) {
    const std::string typed = bare_letters(word);
    std::vector<std::string> known;
    known.reserve(names.size());
    for (const std::string& name : names) known.push_back(bare_letters(name));
    std::string_view best = closest_word(typed, known, 1);
    if (best.empty()) {
        for (const std::string& name : known) {
            const bool is_within = name.size() > 3 ? typed.find(name) != std::string::npos : typed.starts_with(name);
            if (is_within && name.size() > best.size()) best = name;
        }
    }
    for (const std::string& name : known) {
        if (best.empty() && typed.size() > 1 && name.starts_with(typed)) best = name;
    }
    for (const std::string& name : known) {
        if (best.empty() && abbreviates(typed, name)) best = name;
    }
    if (best.empty()) best = closest_word(typed, known, typed.size() / 3);
    if (best.empty()) return {};
    for (const std::string_view negation : {"no", "un", "dont"}) {
        if (typed.starts_with(negation) && typed.substr(negation.size()).starts_with(best)) return {};  // the opposite
    }
    return names[static_cast<size_t>(std::ranges::find(known, best) - known.begin())];
}

}  // namespace quern::cli
