// Keeps the IDs of a restored cluster apart from those of the cluster that was backed up.
#pragma once

#include <cstdint>

namespace quern::metadata {

// The old cluster may have assigned more IDs after its backup. Once a restore has begun, new IDs are more than this far
// above the backup's catalogue version and, from evidence_level on, above the new cluster's own.
constexpr int64_t ids_left_out = 1'000'000;

}  // namespace quern::metadata
