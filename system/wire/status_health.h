// Applies the health model to a cluster's status, whichever release has sent it.
#pragma once

#include "system/metadata/health.h"
#include "system/wire/client_messages.h"

namespace quern::wire {

metadata::NodeEvidence evidence_in(const ClusterStatusResponse& status, ClusterTime now);
// Returns a survey that has only groups and evidence.
metadata::Survey health_of(const ClusterStatusResponse& status, ClusterTime now);

}  // namespace quern::wire
