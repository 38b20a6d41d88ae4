// The values in the text of a plan: numbers with units, switches and names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/result.h"

namespace quern::harness {

// What a bare number means, and what the value is stored as. The exception is `seconds`, stored as nanoseconds.
enum class Unit : uint8_t { count, flag, drill, seconds, ms, us, bytes, kib, mib, per_cent, per_million };

struct ValueRange {
    Unit unit = Unit::count;
    int64_t least = 0;
    int64_t most = 0;
    bool or_zero = false;  // 0 is valid too, and selects a default
};

constexpr int64_t hour_ms = 3'600'000;
constexpr ValueRange up_to_a_day = {Unit::ms, 0, 24 * hour_ms};
constexpr ValueRange any_percentage = {Unit::per_cent, 0, 100};

// Reads a value such as "1.5s", "64KiB", "30%", "on" or "hot_queue". The error says what would be valid.
Result<int64_t> parse_value(std::string_view text, const ValueRange& range);
// Writes a value in the largest unit that divides it.
std::string value_text(int64_t value, Unit unit);
// Returns, for example, "10ms to 1m".
std::string range_text(const ValueRange& range);

// Returns the message for a word that is not one of the `valid` ones. It suggests the nearest, and lists them all
// unless they are too many.
std::string unknown_word(std::string_view what, std::string_view word, const std::vector<std::string>& valid);

// Returns the names of an enumeration's first `count` values.
template <typename Enum, typename NameOf>
std::vector<std::string> enum_names(size_t count, NameOf name_of_value) {
    std::vector<std::string> all;
    all.reserve(count);
    for (size_t i = 0; i < count; ++i) all.emplace_back(name_of_value(static_cast<Enum>(i)));
    return all;
}

}  // namespace quern::harness
