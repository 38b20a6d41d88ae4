// A node that was started with hold_expiry refuses changes to queues while the feature level is too low to hold it.
#pragma once

#include "system/metadata/evidence.h"

namespace quern::metadata {

namespace impairment {
constexpr Impairments awaits_level = 1U << 31U;
}

constexpr const char* held_expiry_advice =
    "hold_expiry needs feature level 8: run `quern cluster set level=8`, or start without it";

}  // namespace quern::metadata
