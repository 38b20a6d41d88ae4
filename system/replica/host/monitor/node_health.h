// Gathers this node's evidence for the health model (metadata/health.h), and applies the model to what pings show of the
// other nodes.
#pragma once

#include "system/metadata/health.h"
#include "system/replica/host/registry/cluster_view.h"
#include "system/replica/host/registry/disk_progress.h"
#include "system/replica/host/registry/hosted_groups.h"
#include "system/replica/peers/peer_links.h"

namespace quern::replica {

class NodeHealth {
public:
    // All arguments outlive this object.
    NodeHealth(GroupHost& host, HostedGroups& groups, PeerLinks& links, const ClusterView& view, DiskProgress& disk)
        : host_(host), groups_(groups), links_(links), view_(view), disk_(disk) {}

    void every_ping();
    void note_stopping() { is_stopping_ = true; }
    DiskProgress& disk() { return disk_; }

    // Returns those of the node that are known without a test write.
    metadata::Impairments impairments() const;
    metadata::Evidence evidence() const;

    // A node to which this one needs no link is not judged.
    bool is_silent(NodeId node) const;
    // Returns the groups and the evidence, without asking anybody.
    metadata::Survey survey() const;
    // Returns the data groups that would refuse the sends of a new queue.
    const std::vector<GroupId>& groups_to_avoid();

private:
    Instant now() const { return host_.env().clock.now(); }
    bool is_lost(NodeId node) const;
    metadata::Evidence evidence_of_peer(NodeId peer) const;

    GroupHost& host_;
    HostedGroups& groups_;
    PeerLinks& links_;
    const ClusterView& view_;
    DiskProgress& disk_;
    bool is_stopping_ = false;
    Instant sampled_;
    std::map<GroupId, LogIndex> commits_;          // at that time
    std::map<GroupId, LogIndex> earlier_commits_;  // the sample before
    std::vector<GroupId> avoided_;
    Instant avoided_until_;
};

}  // namespace quern::replica
