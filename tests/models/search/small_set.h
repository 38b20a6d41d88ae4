// A set of small numbers as the bits of one integer, so that it can be a part of a state.
#pragma once

#include <bit>

namespace quern::models {

template <typename Bits>
class SmallSet {
public:
    SmallSet() = default;
    static SmallSet of(int member) { return SmallSet(1u << member); }
    // Returns the numbers from 0 that are less than `end`.
    static SmallSet below(int end) { return SmallSet((1u << end) - 1); }

    bool empty() const { return bits_ == 0; }
    int size() const { return std::popcount(bits_); }
    bool contains(int member) const { return (bits_ >> member & 1) != 0; }
    void insert(int member) { *this = *this | of(member); }
    void erase(int member) { *this = *this - of(member); }

    SmallSet operator|(SmallSet other) const { return SmallSet(bits_ | other.bits_); }
    SmallSet operator&(SmallSet other) const { return SmallSet(bits_ & other.bits_); }
    SmallSet operator-(SmallSet other) const { return SmallSet(bits_ & ~other.bits_); }
    bool operator==(const SmallSet&) const = default;

private:
    explicit SmallSet(unsigned bits) : bits_(static_cast<Bits>(bits)) {}

    Bits bits_ = 0;
};

}  // namespace quern::models
