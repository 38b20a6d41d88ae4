// Compares the catalogue with caches and data groups.
#pragma once

#include <string>

#include "sim/cluster.h"
#include "system/metadata/cache.h"
#include "system/queue/group_state.h"

namespace quern::harness {

// Q24: describes a record that the cache holds although it has followed the catalogue past the record's next change.
// Returns an empty text if there is none, or if the two are at different versions. It looks at the first records only.
std::string outdated_record(const metadata::MetadataCache& cache, const metadata::Catalogue& catalogue);
// Describes what a group has otherwise than the same version of its queue's record; empty if there is nothing (Q24).
std::string record_differs(const queue::GroupState& group, const metadata::Catalogue& catalogue);
// True if a user owns more than half of the queues that the cluster can have (H7).
bool one_user_owns_too_much(const metadata::Catalogue& catalogue, size_t queues_max);

}  // namespace quern::harness
