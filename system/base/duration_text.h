// Writes a duration as people type it.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

namespace quern {

// Returns the shortest exact text that the command line accepts: "12h", "5m", "1500ms". One day is "24h".
inline std::string typed_duration(int64_t milliseconds) {
    constexpr int64_t day_ms = 86'400'000;
    constexpr std::pair<int64_t, const char*> units[] = {{day_ms, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1000, "s"}};
    if (milliseconds == 0) return "0s";
    if (milliseconds == day_ms) return "24h";
    for (const auto& [unit_ms, name] : units) {
        if (milliseconds >= unit_ms && milliseconds % unit_ms == 0)
            return std::to_string(milliseconds / unit_ms) + name;
    }
    return std::to_string(milliseconds) + "ms";
}

}  // namespace quern
