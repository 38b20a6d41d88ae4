// Keeps the IDs of a cluster apart from those of an earlier one that had the same configuration and secret.
//
// Queue and user IDs are catalogue versions, and receipts and message IDs contain a queue ID. From evidence_level on, the
// catalogue's first version is the ID of Bootstrap::first_user, which follows from the time of the founding.
#pragma once

#include "system/base/ids.h"
#include "system/base/time.h"

namespace quern::metadata {

// This leaves room below the highest version that can be restored, and all IDs stay exact as JSON numbers.
constexpr uint64_t founding_id_range = uint64_t{1} << 47;

// An earlier cluster has used the result only if it averaged 16,000 catalogue changes a second over its whole life.
constexpr UserId first_id_at(ClusterTime founded) {
    return UserId(static_cast<uint64_t>(founded.ms) * 16 % founding_id_range);
}

}  // namespace quern::metadata
