// Finds the word that a user probably meant, for "did you mean" messages.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace quern {

// Returns how many insertions, deletions, replacements and swaps of two neighbours turn `a` into `b`.
size_t edit_distance(std::string_view a, std::string_view b);

// Only this much of a typed word is compared, which bounds the work.
constexpr size_t compared_word_bytes_max = 64;

// Returns a view of the first of `words` that is closest to `typed`. Empty if each is more than `edits_max` edits away.
template <typename Words>
std::string_view closest_word(std::string_view typed, const Words& words, size_t edits_max) {
    typed = typed.substr(0, compared_word_bytes_max);
    std::string_view closest;
    for (const auto& word : words) {
        const size_t edits = edit_distance(typed, word);
        if (edits > edits_max) continue;
        closest = word;
        if (edits == 0) break;
        edits_max = edits - 1;
    }
    return closest;
}

// Allows two edits, or one per three letters in a long word.
template <typename Words>
std::string_view closest_word(std::string_view typed, const Words& words) {
    return closest_word(typed, words, std::max<size_t>(2, std::min(typed.size(), compared_word_bytes_max) / 3));
}

}  // namespace quern
