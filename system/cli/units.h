// Reads and writes durations and sizes as people type them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "system/base/number_text.h"

namespace quern::cli {

// Reads "250ms", "30s", "5m", "12h" or "4d"; a number alone means seconds. Returns milliseconds, or nothing if the
// text is no duration.
std::optional<int64_t> parse_duration_ms(const std::string& text);
// Reads "512", "64KiB", "1MiB" or "2GiB" (also K, M, G). Returns bytes, or nothing if the text is no size.
std::optional<int64_t> parse_bytes(const std::string& text);
// Return the shortest exact text that the functions above read: "12h", "1500ms", "64KiB". A day is "24h".
std::string typed_duration(int64_t milliseconds);
std::string typed_bytes(int64_t bytes);

}  // namespace quern::cli
