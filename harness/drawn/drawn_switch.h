// The switches of drawn bugs. Only the changed copies of the product's files, from which `quern-sim-drawn` is built,
// call these functions. A process runs one simulated world at a time.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <type_traits>

namespace quern::harness {

constexpr size_t drawn_bugs_max = 4096;

inline std::array<bool, drawn_bugs_max> drawn_on{};
// Whether the bug has made a difference at its own place, or would have if it were on.
inline std::array<bool, drawn_bugs_max> drawn_met{};

constexpr bool drawn(size_t number) {
    if (std::is_constant_evaluated()) return false;
    drawn_met[number] = true;
    return drawn_on[number];
}

constexpr bool drawn_instead(size_t number, bool right, bool wrong) {
    return right != wrong && drawn(number) ? wrong : right;
}

template <typename Right, typename Wrong, typename A, typename B>
constexpr bool drawn_comparison(size_t number, const A& a, const B& b) {
    return drawn_instead(number, Right{}(a, b), Wrong{}(a, b));
}

}  // namespace quern::harness
