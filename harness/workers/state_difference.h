// Compares two outputs of --state. The order of lines does not count, since SQS promises no order of work.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace quern::harness::workers {

struct StateDifference {
    std::vector<std::string> missing{};  // lines that only the expected state has, sorted
    std::vector<std::string> extra{};

    bool empty() const { return missing.empty() && extra.empty(); }
    // Returns "1 line too many" or "2 lines missing and 1 line too many".
    std::string summary() const;
    // Returns the first of the lines, marked with - and +.
    std::string lines() const;
};

StateDifference compare_states(std::string_view expected, std::string_view actual);

// How a column that counts the expected rows (1, 2, 3, …) has changed, if nothing else has.
enum class Renumbering : uint8_t {
    none,       // the states are equal, or differ in something else
    reordered,  // the same numbers belong to other rows
    gaps,       // some numbers were left out, as a database sequence does after a rollback
};

Renumbering find_renumbering(std::string_view expected, std::string_view actual);

}  // namespace quern::harness::workers
