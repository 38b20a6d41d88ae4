// Registers facts in the catalogue that only this node knows. The first leader of the cluster records what the cluster
// consists of. Every node records which disk belongs to it.
#pragma once

#include "system/replica/host/hosted_groups.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class Registration {
public:
    Registration(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links)
        : host_(host), options_(options), groups_(groups), links_(links) {}

    // Proposes the cluster's first command if this node leads group 0 and there was none yet. The catalogue refuses a
    // second one.
    void bootstrap_if_needed();
    // Records the uuid of this node's disk in the catalogue, once. From then on peers refuse another disk under this
    // node's id. Stops the node if the catalogue knows another uuid.
    void register_disk();

private:
    GroupHost& host_;
    const HostOptions& options_;
    HostedGroups& groups_;
    PeerLinks& links_;
    bool bootstrapping_ = false;
    bool registered_ = false;  // the leader has said so; the catalogue here may lag behind for long
    LifeGuard guard_;
};

}  // namespace quern::replica
