// The states that a search has found and not yet looked at, first in, first out. They take most of its memory, and most
// of their bytes are zero. So each is kept as runs of three parts: a count of zeros, a count of other bytes, and these.
#pragma once

#include <cstdint>
#include <deque>
#include <span>

namespace quern::models {

class Frontier {
public:
    bool empty() const { return runs_.empty(); }
    void push(std::span<const uint8_t> state);
    // Fills `state`, which has the size of what was pushed.
    void pop(std::span<uint8_t> state);

private:
    std::deque<uint8_t> runs_;
};

}  // namespace quern::models
