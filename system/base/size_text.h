// Writes a number of bytes for people.
#pragma once

#include <cstdint>
#include <string>

namespace quern {

// Returns "17 KiB", "1.2 GiB". It rounds down.
inline std::string size_text(uint64_t bytes) {
    if (bytes < 1024) return std::to_string(bytes) + " bytes";
    size_t unit = 0;
    for (; bytes >= 1024 * 1024; bytes /= 1024) ++unit;
    const uint64_t tenths = bytes * 10 / 1024;
    const std::string fraction = tenths < 100 ? "." + std::to_string(tenths % 10) : "";
    return std::to_string(tenths / 10) + fraction + " " + "KMGTPE"[unit] + "iB";
}

}  // namespace quern
