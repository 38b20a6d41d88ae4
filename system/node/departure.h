// Says whether a storage node may be stopped, for a while or for good. Scripts and orchestrators ask before they do.
#pragma once

#include <string>

#include "system/metadata/health.h"
#include "system/replica/host/host.h"

namespace quern::node {

// All return the reason why not; empty if it is so.

// The node is not active, and holds nothing of any group.
std::string reason_not_drained(const replica::ReplicaHost& host);
// Each group can serve without these nodes.
std::string reason_needed(const metadata::Survey& survey, const metadata::Nodes& nodes);
// The same for this node, whose groups must also have leaders.
std::string reason_not_safe_to_stop(const replica::ReplicaHost& host, const metadata::Survey& survey);

}  // namespace quern::node
