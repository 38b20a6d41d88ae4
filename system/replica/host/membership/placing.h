// Starts the replicas that the catalogue places on this node, and erases those that it lists as leaving. Data goes by
// that list alone, never because something suggests that it is not needed (scenarios.md P23).
#pragma once

#include <set>

#include "system/replica/host/membership/placement_watch.h"
#include "system/replica/transfer/snapshot_exchange.h"

namespace quern::replica {

class Placing {
public:
    Placing(GroupHost& host, HostedGroups& groups, PeerLinks& links, SnapshotExchange& snapshots, CatalogueCalls& calls,
            PlacementWatch& watch, const ClusterView& view)
        : host_(host),
          groups_(groups),
          links_(links),
          snapshots_(snapshots),
          calls_(calls),
          watch_(watch),
          view_(view) {}

    // Asks for the read that has to come before anything is done.
    void start() { started_ = watch_.mark(); }
    // Does what the view asks for. Returns true if it has to be called again soon.
    bool act();
    // True once act() has had a view that it could act on.
    bool has_acted() const { return has_acted_; }

private:
    void place(const metadata::GroupRecord& record);
    void leave(const metadata::GroupRecord& record);
    bool has_ceased_to_found();

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    SnapshotExchange& snapshots_;
    CatalogueCalls& calls_;
    PlacementWatch& watch_;
    const ClusterView& view_;
    uint64_t started_ = UINT64_MAX;
    bool has_acted_ = false;
    enum class Founder : uint8_t { as_on_disk, ceasing, no_more };
    Founder founder_ = Founder::as_on_disk;
    std::set<GroupId> forgetting_;  // ForgetReplica is under way
    LifeGuard guard_;
};

}  // namespace quern::replica
