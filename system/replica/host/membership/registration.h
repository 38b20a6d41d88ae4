// Registers facts in the catalogue that only this node knows. The first leader of the cluster records what the cluster
// consists of. Every node records which disk belongs to it, and where it stands.
#pragma once

#include "system/replica/host/registry/catalogue_calls.h"
#include "system/replica/host/registry/cluster_view.h"

namespace quern::replica {

class Registration {
public:
    Registration(GroupHost& host, const HostOptions& options, HostedGroups& groups, PeerLinks& links,
                 CatalogueCalls& calls)
        : host_(host), options_(options), groups_(groups), links_(links), calls_(calls) {}

    // Proposes the cluster's first command if this node leads group 0 and there was none yet. The catalogue refuses a
    // second one.
    void bootstrap_if_needed();
    // Records the uuid of this node's disk in the catalogue, once. From then on peers refuse another disk under this
    // node's id. Records its zone and address, too. `done` is told whether a change has succeeded, unless the catalogue
    // has rejected it for good. Stops the node if the view says that it is no part of the cluster.
    //
    // Unless the recorded addresses are `confirmed` (address_book.h), only the leader of group 0 acts. It first withdraws
    // those of all other nodes, one with each call.
    void register_node(const ClusterView& view, bool confirmed, Callback<void(bool)> done);

private:
    bool leads_catalogue() const;
    void update(metadata::NodeRecord record, Callback<void(bool)> done);

    GroupHost& host_;
    const HostOptions& options_;
    HostedGroups& groups_;
    PeerLinks& links_;
    CatalogueCalls& calls_;
    bool bootstrapping_ = false;
    bool registering_ = false;
    std::pair<NodeId, CatalogueVersion> replaced_;  // the record that was changed last; the view may show it for long
    LifeGuard guard_;
};

}  // namespace quern::replica
