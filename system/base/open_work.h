// Names what a node has begun and not finished: requests that wait, reads under way, things to clear up. Each part adds
// its own with `list_work`, and has its members add theirs. When no client asks for anything, all of it has to end. The
// simulator checks that (L24), since what is forgotten in a line shows nowhere else until memory runs out.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

namespace quern {

class OpenWork {
public:
    // `what` is a literal. An amount of 0 adds nothing.
    void add(std::string_view what, uint64_t amount) {
        if (amount > 0) amounts_[what] += amount;
    }
    const std::map<std::string_view, uint64_t>& amounts() const { return amounts_; }

private:
    std::map<std::string_view, uint64_t> amounts_;
};

}  // namespace quern
