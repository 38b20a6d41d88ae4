// Tells whether a group has fewer replicas than the cluster's settings ask for, as it has after they were raised.
#pragma once

#include "system/metadata/types.h"

namespace quern::metadata {

inline bool lacks_replicas(const ClusterRecord& settings, GroupId group, size_t replicas) {
    if (group == metadata_group && replicas >= settings.metadata_replicas) return false;
    return replicas < settings.replication;
}

}  // namespace quern::metadata
