// Finds the ways in which a restored cluster would respond otherwise than the one that was backed up.
#pragma once

#include "system/backup/contents.h"

namespace quern::backup {

using UserIds = std::map<std::string, UserId>;  // by name

// Returns the cluster's sqs_region, which may be empty; nothing if its nodes may be too old to tell.
Result<std::optional<std::string>> ask_region(Calls& calls);
// Returns a sentence if queue URLs would name other queues in a cluster with this sqs_region.
std::optional<std::string> region_difference(const Contents& contents, const std::string& region);

// Returns the queues whose policies would judge a user otherwise if the users had these IDs.
std::vector<std::string> queues_with_old_user_ids(const metadata::Catalogue& old, UserIds users);

}  // namespace quern::backup
