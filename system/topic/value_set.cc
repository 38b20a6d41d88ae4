#include "system/topic/value_set.h"

#include <algorithm>
#include <bit>

#include "system/base/limits.h"

namespace quern::topic {

namespace {

// Returns the steps for comparing or copying so many bytes.
size_t steps_for_bytes(size_t bytes) { return 1 + bytes / 64; }

// Covers the letters that take two bytes in both cases.
uint32_t lower_case_of(uint32_t c) {
    const auto within = [c](uint32_t first, uint32_t last) { return first <= c && c <= last; };
    if ((within(0xc0, 0xde) && c != 0xd7) || within(0x391, 0x3ab) || within(0x410, 0x42f)) return c + 0x20;
    if (within(0x400, 0x40f)) return c + 0x50;
    if (within(0x100, 0x12f) || within(0x132, 0x137) || within(0x14a, 0x177) || within(0x218, 0x21b) ||
        within(0x460, 0x481) || within(0x48a, 0x4bf)) {
        return c | 1;
    }
    if (within(0x139, 0x148) || within(0x179, 0x17e)) return c + (c & 1);
    if (within(0x388, 0x38a)) return c + 0x25;
    if (within(0x38e, 0x38f)) return c + 0x3f;
    switch (c) {
        case 0x178: return 0xff;
        case 0x386: return 0x3ac;
        case 0x38c: return 0x3cc;
        case 0x3c2: return 0x3c3;  // the final sigma
        default: return c;
    }
}

bool fits_wildcard(const ValueSet::Wildcard& pieces, std::string_view text, StepBudget& budget) {
    const size_t ends = pieces.front().size() + pieces.back().size();
    if (!budget.spend(steps_for_bytes(ends)) || text.size() < ends) return false;
    if (!text.starts_with(pieces.front()) || !text.ends_with(pieces.back())) return false;
    text = text.substr(pieces.front().size(), text.size() - ends);
    for (size_t i = 1; i + 1 < pieces.size(); ++i) {
        const std::string& piece = pieces[i];
        for (;;) {
            const size_t skipped = std::min(text.find(piece.front()), text.size());
            text.remove_prefix(skipped);
            if (!budget.spend(steps_for_bytes(skipped + piece.size())) || text.size() < piece.size()) return false;
            if (text.starts_with(piece)) break;
            text.remove_prefix(1);
        }
        text.remove_prefix(piece.size());
    }
    return true;
}

bool has_string(const ValueSet& set, std::string_view text, StepBudget& budget) {
    // No comparison reads further than a filter is long.
    const size_t compared = std::min(text.size(), limits::filter_bytes_max);
    if (!budget.spend(std::bit_width(set.strings.size()) * steps_for_bytes(compared))) return false;
    if (std::binary_search(set.strings.begin(), set.strings.end(), text)) return true;
    for (const std::string& folded : set.folded) {
        if (!budget.spend(1)) return false;
        if (folded.size() == text.size() && budget.spend(2 + text.size() / 2) && fold_case(text) == folded) return true;
    }
    for (const ValueSet::Wildcard& wildcard : set.wildcards) {
        if (fits_wildcard(wildcard, text, budget)) return true;
    }
    constexpr size_t longest_address = 45;
    if (set.networks.empty() || text.size() > longest_address) return false;
    return budget.spend(text.size() + 2 * set.networks.size()) && is_in_ranges(set.networks, text);
}

template <typename T>
void insert_sorted(std::vector<T>& sorted, T value) {
    const auto place = std::lower_bound(sorted.begin(), sorted.end(), value);
    if (place == sorted.end() || *place != value) sorted.insert(place, std::move(value));
}

}  // namespace

Decimal to_decimal(std::string_view number) {
    const bool negative = number.starts_with('-');
    if (negative || number.starts_with('+')) number.remove_prefix(1);
    const std::string_view digits = number.substr(0, number.find_first_of("eE"));
    const std::string_view power = number.substr(digits.size());
    int64_t exponent = 0;
    for (const char c : power) {
        if (c >= '0' && c <= '9') exponent = std::min<int64_t>(exponent * 10 + (c - '0'), INT32_MAX);
    }
    if (power.find('-') != std::string_view::npos) exponent = -exponent;
    constexpr int64_t decimals = 5;
    // So many digits, from the first one on, make up the result.
    int64_t wanted = static_cast<int64_t>(std::min(digits.find('.'), digits.size())) + exponent + decimals;
    Decimal value = 0;
    for (const char c : digits) {
        if (c == '.') continue;
        if (wanted <= 0 || value >= decimal_infinity) break;
        value = value * 10 + (c - '0');
        --wanted;
    }
    for (; wanted > 0 && value != 0 && value < decimal_infinity; --wanted) value *= 10;
    value = std::min(value, decimal_infinity);
    return negative ? -value : value;
}

std::string fold_case(std::string_view text) {
    std::string folded(text);
    for (size_t i = 0; i < folded.size(); ++i) {
        const auto byte = static_cast<uint8_t>(folded[i]);
        if (byte >= 'A' && byte <= 'Z') folded[i] = static_cast<char>(byte - 'A' + 'a');
        if ((byte & 0xe0) != 0xc0 || i + 1 == folded.size()) continue;
        const uint32_t lower = lower_case_of((byte & 0x1fu) << 6 | (static_cast<uint8_t>(folded[i + 1]) & 0x3fu));
        folded[i] = static_cast<char>(0xc0 | lower >> 6);
        folded[++i] = static_cast<char>(0x80 | (lower & 0x3f));
    }
    return folded;
}

void ValueSet::add(const Scalar& value) {
    if (value.kind == JsonKind::number) return insert_sorted(numbers, value.number);
    insert_sorted(value.kind == JsonKind::string ? strings : keywords, std::string(value.text));
}

bool ValueSet::contains(const Scalar& value, StepBudget& budget) const {
    if (!budget.spend(1)) return false;
    if (value.kind == JsonKind::string) return has_string(*this, value.text, budget);
    if (value.kind != JsonKind::number) return std::binary_search(keywords.begin(), keywords.end(), value.text);
    if (!budget.spend(ranges.size())) return false;
    const auto has_it = [&](const Range& range) { return range.low <= value.number && value.number <= range.high; };
    return std::binary_search(numbers.begin(), numbers.end(), value.number) || std::ranges::any_of(ranges, has_it);
}

}  // namespace quern::topic
