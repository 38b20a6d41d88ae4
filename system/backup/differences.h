// Finds the ways in which a restored cluster would respond otherwise than the one that was backed up.
#pragma once

#include "system/backup/contents.h"

namespace quern::backup {

using UserIds = std::map<std::string, UserId>;  // by name

// Each is a list of sentences.
struct Comparison {
    std::vector<std::string> differences;  // why clients would get other responses than before
    std::vector<std::string> warnings;     // why they might
};

// Returns the settings of the node that responds, as far as it is new enough to tell.
Result<NodeSettings> ask_settings(Calls& calls);
// Both add what they find about a cluster with these settings.
void compare_node_settings(const Contents& contents, const NodeSettings& now, Comparison& found);
void compare_cluster_settings(const metadata::ClusterRecord& old, const metadata::ClusterRecord& now,
                              Comparison& found);

// Returns the queues whose policies would judge a user otherwise if the users had these IDs.
std::vector<std::string> queues_with_old_user_ids(const metadata::Catalogue& old, UserIds users);

}  // namespace quern::backup
