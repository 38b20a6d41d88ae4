// Checks that removing cluster secrets locks no user out, whose own secret could not be read any more.
#pragma once

#include <vector>

#include "system/base/cluster_keys.h"
#include "system/metadata/catalogue.h"

namespace quern::node {

// `secrets` are to replace those of `present`. Users whose secret cannot be read now do not matter. It reads `page`
// users at a time.
Result<void> check_seals(const metadata::Catalogue& catalogue, const ClusterKeys& present,
                         const std::vector<std::vector<uint8_t>>& secrets, size_t page);

}  // namespace quern::node
