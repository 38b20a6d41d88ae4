// Reads the feature level from a cluster's status, also where the first release, which reports no settings, answers.
#pragma once

#include "system/wire/client_messages.h"

namespace quern::cli {

// Returns nothing if no leader of the catalogue has responded. A node of the first release holds the level at 1.
std::optional<uint32_t> feature_level_of(const wire::ClusterStatusResponse& status);
// Says why a status has no settings, as a clause.
std::string why_no_settings(const wire::ClusterStatusResponse& status);

}  // namespace quern::cli
