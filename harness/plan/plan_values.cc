#include "harness/plan/plan_values.h"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/plan/drill.h"
#include "harness/plan/parse_number.h"
#include "system/base/closest_word.h"
#include "system/base/telemetry/log.h"

namespace quern::harness {

namespace {

struct UnitSuffix {
    std::string_view name;
    int64_t size;
};

// Ascending. Of two with one size, the later is printed.
constexpr UnitSuffix time_suffixes[] = {{"ns", 1},
                                        {"us", 1'000},
                                        {"ms", 1'000'000},
                                        {"s", 1'000'000'000},
                                        {"min", 60'000'000'000},
                                        {"m", 60'000'000'000},
                                        {"h", 3'600'000'000'000},
                                        {"d", 86'400'000'000'000}};
constexpr UnitSuffix size_suffixes[] = {{"B", 1},         {"K", 1 << 10}, {"KiB", 1 << 10}, {"M", 1 << 20},
                                        {"MiB", 1 << 20}, {"G", 1 << 30}, {"GiB", 1 << 30}};
constexpr UnitSuffix share_suffixes[] = {{"%", 10'000}};

struct UnitScale {
    std::span<const UnitSuffix> suffixes{};
    int64_t bare = 1;    // the size of a number without a suffix
    int64_t stored = 1;  // the size of one step of the value
    std::string_view step = "a whole number";
    std::string_view expected = "a whole number";
};

UnitScale scale_of(Unit unit) {
    constexpr std::string_view a_time = "a time such as 500ms or 2s (units: us, ms, s, m, h, d)";
    constexpr std::string_view a_size = "a size such as 64KiB (units: B, KiB, MiB, GiB)";
    switch (unit) {
        case Unit::seconds: return {time_suffixes, 1'000'000'000, 1, "a whole number of nanoseconds", a_time};
        case Unit::ms: return {time_suffixes, 1'000'000, 1'000'000, "a whole number of milliseconds", a_time};
        case Unit::us: return {time_suffixes, 1'000, 1'000, "a whole number of microseconds", a_time};
        case Unit::bytes: return {size_suffixes, 1, 1, "a whole number of bytes", a_size};
        case Unit::kib: return {size_suffixes, 1 << 10, 1 << 10, "a whole number of KiB", a_size};
        case Unit::mib: return {size_suffixes, 1 << 20, 1 << 20, "a whole number of MiB", a_size};
        case Unit::per_cent: return {share_suffixes, 10'000, 10'000, "a whole percentage", "a percentage such as 30%"};
        case Unit::per_million:
            return {share_suffixes, 1, 1, "a whole number per million", "a number per million, or a percentage"};
        case Unit::flag: return {{}, 1, 1, "on or off", "on or off"};
        default: return {};
    }
}

std::string shown_word(std::string_view word) { return "'" + printable(word, 60) + "'"; }

std::string drill_word(Drill drill) {
    std::string word(drill_name(drill));
    std::ranges::replace_if(
        word, [](char c) { return c == ' ' || c == '-'; }, '_');
    return word;
}

Result<int64_t> parse_drill_name(std::string_view text) {
    const std::vector<std::string> drills = enum_names<Drill>(drill_count, drill_word);
    std::string word(text);
    std::ranges::replace_if(
        word, [](char c) { return c == ' ' || c == '-'; }, '_');
    const auto found = std::ranges::find(drills, word);
    if (found != drills.end()) return found - drills.begin();
    return fail(ErrorCode::invalid_argument, unknown_word("drill", text, drills));
}

Failure out_of_range(std::string_view text, const ValueRange& range) {
    return fail(ErrorCode::invalid_argument,
                fmt::format("{} is out of range; give {}", shown_word(text), range_text(range)));
}

// Exact arithmetic, so that a printed plan is read back to the nanosecond.
Result<int64_t> parse_quantity(std::string_view text, const ValueRange& range) {
    constexpr size_t digits_max = 19;
    const UnitScale scale = scale_of(range.unit);
    const bool negative = text.starts_with('-');
    const std::string_view unsigned_text = text.substr(negative ? 1 : 0);
    std::string digits(unsigned_text.substr(0, unsigned_text.find_first_not_of("0123456789.")));
    std::string_view suffix = unsigned_text.substr(digits.size());
    if (suffix.starts_with(' ') && suffix.size() > 1) suffix.remove_prefix(1);
    const size_t point = std::min(digits.find('.'), digits.size());
    digits.erase(point, 1);
    const auto named = std::ranges::find(scale.suffixes, suffix, &UnitSuffix::name);
    if (digits.empty() || digits.find('.') != std::string::npos || (!suffix.empty() && named == scale.suffixes.end())) {
        return fail(ErrorCode::invalid_argument, fmt::format("{} is not {}", shown_word(text), scale.expected));
    }
    uint64_t number = 0;
    if (digits.size() > digits_max || !parse_number(std::string_view(digits), number)) return out_of_range(text, range);
    __int128 divisor = scale.stored;
    for (size_t i = point; i < digits.size(); ++i) divisor *= 10;
    const __int128 scaled = static_cast<__int128>(number) * (suffix.empty() ? scale.bare : named->size);
    if (scaled % divisor != 0) {
        return fail(ErrorCode::invalid_argument, fmt::format("{} is not {}", shown_word(text), scale.step));
    }
    const __int128 value = (negative ? -scaled : scaled) / divisor;
    if ((value < range.least || value > range.most) && !(value == 0 && range.or_zero)) return out_of_range(text, range);
    return static_cast<int64_t>(value);
}

// Prefers a slip of the fingers, then a word of which only a part was typed. Empty if nothing is near.
std::string nearest_word(std::string_view word, const std::vector<std::string>& valid) {
    word = word.substr(0, compared_word_bytes_max);
    std::string nearest(closest_word(word, valid, std::min(word.size() / 2, 2 + word.size() / 8)));
    for (const std::string& candidate : valid) {
        if (nearest.empty() && word.size() >= 3 && candidate.find(word) != std::string::npos) nearest = candidate;
    }
    return nearest;
}

}  // namespace

Result<int64_t> parse_value(std::string_view text, const ValueRange& range) {
    if (text.empty()) return fail(ErrorCode::invalid_argument, "the value is missing; give " + range_text(range));
    const bool is_switch =
        range.unit == Unit::flag || (range.unit == Unit::count && range.least == 0 && range.most == 2);
    if (is_switch && (text == "on" || text == "true")) return 1;
    if (is_switch && (text == "off" || text == "false")) return 0;
    if (is_switch && range.least < 0 && text == "auto") return -1;
    if (range.unit == Unit::drill && text.find_first_not_of("-0123456789") != std::string_view::npos) {
        return parse_drill_name(text);
    }
    return parse_quantity(text, range);
}

std::string value_text(int64_t value, Unit unit) {
    if (unit == Unit::flag) return value < 0 ? "auto" : value != 0 ? "on" : "off";
    if (unit == Unit::drill) return drill_word(static_cast<Drill>(value));
    const UnitScale scale = scale_of(unit);
    const __int128 scaled = static_cast<__int128>(value) * scale.stored;
    std::string text = std::to_string(value);
    for (const UnitSuffix& suffix : scale.suffixes) {
        if (value == 0 || scaled % suffix.size != 0) continue;
        text = fmt::format("{}{}", static_cast<int64_t>(scaled / suffix.size), suffix.name);
    }
    return text;
}

std::string range_text(const ValueRange& range) {
    if (range.unit == Unit::flag) return range.least < 0 ? "on, off or auto" : "on or off";
    if (range.unit == Unit::drill) return fmt::format("a name, or 0 to {}", range.most);
    return fmt::format("{} to {}", value_text(range.least, range.unit), value_text(range.most, range.unit));
}

std::string unknown_word(std::string_view what, std::string_view word, const std::vector<std::string>& valid) {
    constexpr size_t listed_max = 48;
    const std::string nearest = nearest_word(word, valid);
    const std::string text = fmt::format("unknown {} {}{}", what, shown_word(word),
                                         nearest.empty() ? "." : fmt::format("; did you mean {}?", nearest));
    if (valid.size() > listed_max) return text + " See docs/formats/plan.md.";
    return fmt::format("{} Valid: {}", text, fmt::join(valid, ", "));
}

}  // namespace quern::harness
