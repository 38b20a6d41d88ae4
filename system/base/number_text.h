// Writes counts and times for people.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace quern {

// Returns a number such as "1,234,567".
inline std::string grouped(uint64_t number) {
    const std::string digits = std::to_string(number);
    std::string text;
    for (size_t i = 0; i < digits.size(); ++i) {
        if (i > 0 && (digits.size() - i) % 3 == 0) text += ',';
        text += digits[i];
    }
    return text;
}

// Returns "1 queue" or "3 queues".
inline std::string counted_text(uint64_t count, std::string_view noun) {
    return grouped(count) + " " + std::string(noun) + (count == 1 ? "" : "s");
}

// Returns a time in the largest unit of which it has two, rounded down: "90 s", "5 min", "26 h".
inline std::string age_text(int64_t milliseconds) {
    constexpr std::pair<int64_t, const char*> steps[] = {{1000, "ms"}, {60, "s"}, {60, "min"}, {24, "h"}};
    int64_t count = milliseconds;
    for (const auto& [per_next, name] : steps) {
        if (count < 2 * per_next) return std::to_string(count) + " " + name;
        count /= per_next;
    }
    return std::to_string(count) + " d";
}

}  // namespace quern
