// The sets of values that a filter policy can name, and the test whether a message's value is in one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "system/base/address_range.h"
#include "system/topic/json_tree.h"

namespace quern::topic {

// A number in hundred-thousandths. Further decimals are cut off, and all beyond 10^32 is equal.
using Decimal = __int128_t;
constexpr Decimal decimal_infinity = Decimal{10'000'000'000'000'000'000u} * 1'000'000'000'000'000'000u;

// `number` is a JSON number or the value of a Number attribute.
Decimal to_decimal(std::string_view number);

struct Scalar {
    JsonKind kind = JsonKind::null;
    std::string_view text{};
    Decimal number = 0;

    static Scalar of(JsonKind kind, std::string_view text) {
        return {kind, text, kind == JsonKind::number ? to_decimal(text) : 0};
    }
};

// Bounds the time for matching. A step takes about as long as comparing two short strings.
struct StepBudget {
    int64_t left = 0;

    // Returns false if that was too much. The step must then be left out.
    bool spend(size_t steps) { return (left -= static_cast<int64_t>(steps)) >= 0; }
};

// Returns the text with the capitals of Latin, Greek and Cyrillic in lower case. Its size stays.
std::string fold_case(std::string_view text);

struct ValueSet {
    struct Range {
        Decimal low = -decimal_infinity;  // both are included
        Decimal high = decimal_infinity;
    };
    // The texts around its stars, so at least two. A prefix and a suffix are wildcards too.
    using Wildcard = std::vector<std::string>;

    void add(const Scalar& value);
    // The result means nothing once the budget is overdrawn.
    bool contains(const Scalar& value, StepBudget& budget) const;

    std::vector<std::string> strings{};   // sorted
    std::vector<Decimal> numbers{};       // sorted
    std::vector<std::string> keywords{};  // of true, false and null; sorted
    std::vector<std::string> folded{};    // results of fold_case()
    std::vector<Wildcard> wildcards{};
    std::vector<Range> ranges{};
    std::vector<AddressRange> networks{};
};

}  // namespace quern::topic
