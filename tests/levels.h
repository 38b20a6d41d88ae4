// The feature levels at which tests run a data group. Logs of earlier releases must still replay by the old rules.
#pragma once

#include <array>
#include <cstdint>

#include "system/base/feature_level.h"

namespace quern {

// A data group that has never been raised. It applies the rules of all levels below lossless_level.
constexpr uint32_t old_level = 0;
constexpr std::array<uint32_t, 2> tested_levels{old_level, newest_level};

}  // namespace quern
