// Reads and writes durations and sizes as people type them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "system/base/duration_text.h"
#include "system/base/number_text.h"

namespace quern::cli {

// Reads "250ms", "30s", "5m", "12h" or "4d"; a number alone means seconds. Returns milliseconds, or nothing if the
// text is no duration.
std::optional<int64_t> parse_duration_ms(const std::string& text);
// Reads "512", "64KiB", "1MiB" or "2GiB" (also K, M, G). Returns bytes, or nothing if the text is no size.
std::optional<int64_t> parse_bytes(const std::string& text);
// Returns the shortest exact text that parse_bytes() reads, such as "64KiB".
std::string typed_bytes(int64_t bytes);

}  // namespace quern::cli
