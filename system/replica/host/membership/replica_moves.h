// Brings the groups that this node leads to their targets, step by step (group/membership_step.h), and tells the
// catalogue when one has arrived.
#pragma once

#include <map>
#include <string>

#include "system/replica/host/membership/newcomer_progress.h"
#include "system/replica/host/membership/placement_watch.h"
#include "system/replica/transfer/snapshot_exchange.h"

namespace quern::replica {

class ReplicaMoves {
public:
    ReplicaMoves(GroupHost& host, const HostOptions& options, HostedGroups& groups, CatalogueCalls& calls,
                 PlacementWatch& watch, const ClusterView& view, const SnapshotExchange& snapshots)
        : host_(host),
          options_(options),
          groups_(groups),
          calls_(calls),
          watch_(watch),
          view_(view),
          snapshots_(snapshots) {}

    // Takes the next step for each group. Returns true if it has to be called again soon.
    bool act();
    // Adds a sentence for each group that is on its way.
    void describe(wire::Moves& moves) const;
    // Returns the newcomers of a group whose copies have stood still for too long.
    metadata::Nodes stalled(GroupId group) const;

private:
    // What the leader of one term keeps while its group moves. None of it is needed by the next.
    struct Move {
        Term term;
        uint64_t mark = 0;  // of the read that this term needs first
        // A learner has caught up if it gets, within one election timeout, to what was committed at its start.
        LogIndex round_commit{};
        Instant round_ends{};
        bool offered = false;  // the leadership, to a voter that stays
        bool settling = false;
        std::string reason{};
        std::map<NodeId, NewcomerProgress> newcomers{};
    };
    void watch_newcomers(const GroupReplica& group, Move& move);
    void step(GroupReplica& group, const metadata::GroupRecord& record, Move& move);
    void settle(GroupReplica& group, const metadata::GroupRecord& record, Move& move);
    void settled(GroupId group, Term term);

    GroupHost& host_;
    const HostOptions& options_;
    HostedGroups& groups_;
    CatalogueCalls& calls_;
    PlacementWatch& watch_;
    const ClusterView& view_;
    const SnapshotExchange& snapshots_;
    std::map<GroupId, Move> moves_;
    LifeGuard guard_;
};

}  // namespace quern::replica
