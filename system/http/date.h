// Times of day in UTC, as headers carry them. All times are from 1970 on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "system/base/time.h"

namespace quern::http {

// Returns "Sun, 06 Nov 1994 08:49:37 GMT".
std::string date_text(ClusterTime time);
// Returns "19941106T084937Z", the basic format of ISO 8601.
std::string compact_date_text(ClusterTime time);
// Reads that format. Returns nothing for other text, and for a day or an hour that does not exist.
std::optional<ClusterTime> parse_compact_date(std::string_view text);

}  // namespace quern::http
