// The rule by which failed or full voters stop a group, shared by the code that refuses and the code that reports it.
#pragma once

#include <cstddef>

namespace quern::metadata {

// True if the other voters are too few to form a majority.
constexpr bool blocks_majority(size_t affected, size_t voters) { return affected > 0 && 2 * affected >= voters; }

}  // namespace quern::metadata
