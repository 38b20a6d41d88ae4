#include "tests/models/search/frontier.h"

#include <algorithm>

namespace quern::models {

namespace {

uint8_t leading_zeros(std::span<const uint8_t> bytes) {
    uint8_t count = 0;
    while (count < bytes.size() && count < UINT8_MAX && bytes[count] == 0) ++count;
    return count;
}

// A single zero counts among the others, since a new run would cost two bytes.
uint8_t leading_others(std::span<const uint8_t> bytes) {
    const auto is_set = [&](size_t offset) { return offset < bytes.size() && bytes[offset] != 0; };
    uint8_t count = 0;
    while (count < UINT8_MAX && (is_set(count) || is_set(count + 1))) ++count;
    return count;
}

}  // namespace

void Frontier::push(std::span<const uint8_t> state) {
    while (!state.empty()) {
        const uint8_t zeros = leading_zeros(state);
        const uint8_t others = leading_others(state.subspan(zeros));
        runs_.push_back(zeros);
        runs_.push_back(others);
        for (const uint8_t byte : state.subspan(zeros, others)) runs_.push_back(byte);
        state = state.subspan(zeros + others);
    }
}

void Frontier::pop(std::span<uint8_t> state) {
    std::fill(state.begin(), state.end(), uint8_t{0});
    auto next = runs_.begin();
    while (!state.empty()) {
        const uint8_t zeros = *next++;
        const uint8_t others = *next++;
        for (uint8_t& byte : state.subspan(zeros, others)) byte = *next++;
        state = state.subspan(zeros + others);
    }
    runs_.erase(runs_.begin(), next);
}

}  // namespace quern::models
