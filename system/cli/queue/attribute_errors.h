// Words the cluster's errors about queue attributes with the options and units of the command line.
#pragma once

#include "system/base/error.h"

namespace quern::cli {

// Turns "visibility_ms is too high (limit 43200000, actual 86400000)" into "--visibility must be from 0s to 12h,
// not 24h", and "visibility_ms is 30000, not 600000" into "visibility is 30s, not 10m". Says why an attribute is
// unknown. Returns other errors as they are.
Error in_typed_units(Error error);

// Returns the values of an attribute as --help shows them: "0s..12h" for visibility_ms.
std::string attribute_range(std::string_view name);

}  // namespace quern::cli
