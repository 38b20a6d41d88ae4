// The health model: which replicas of a group could commit and serve now, and what a stop of some nodes would do. Every
// verdict on health comes from here. A replica counts only if there is evidence for it. Pure.
#pragma once

#include "system/metadata/observation.h"

namespace quern::metadata {

struct GroupHealth {
    GroupId id{};
    Nodes voters{};  // with which it last settled
    std::map<NodeId, Impairments> impaired{};
    bool has_leader = false;
    bool lacks_replicas = false;   // some are lost, or it has fewer than the settings ask for
    Nodes target{};                // empty unless it moves
    NodeId leader{};               // 0: none, or not known
    std::vector<Nodes> quorums{};  // it needs a majority of each; empty: of `voters`

    bool moves() const { return !target.empty(); }
    Impairments impairments_of(NodeId node) const;
    Nodes voters_with(Impairments any) const;
    // Returns the voters that acknowledge no entries.
    Nodes absent() const;
    bool is_stopped() const;
    // True if it has a leader, and all its replicas keep up with that.
    bool is_replicating() const;
    // A leader needs space itself, and on a majority of the replicas.
    bool lacks_space() const;
    bool lacks_time() const { return (impairments_of(leader) & impairment::no_time) != 0; }
};

// A node without an entry has not responded.
using NodeEvidence = std::map<NodeId, Evidence>;

// What is known of a cluster. A balancer has the reports of all nodes that answer; a node has only its own.
struct Survey {
    ClusterTime time{};
    std::vector<GroupHealth> groups{};  // by id
    Nodes silent{};                     // nodes that do not answer, and are neither removed nor replaced
    std::vector<HealthReport> reports{};
    Upkeep upkeep{};             // empty if the catalogue is not known
    size_t moves_in_flight = 0;  // as leaders report them, which may be sooner than `groups` shows them
    NodeEvidence evidence{};
};

GroupHealth assess_group(GroupId id, Nodes voters, Nodes target, NodeId leader, const NodeEvidence& evidence);
// Returns a clause such as "the disk of node 3 is full".
std::string impairment_text(NodeId node, Impairments impairments);

// Earlier releases give no evidence, so these two make the best of what they do report.
Impairments reported_impairments(const HealthReport& report, ClusterTime now);
ReplicaEvidence reported_replica(NodeId leader, LogIndex applied, LogIndex commit);

// A group that could not serve without some nodes.
struct StoppedGroup {
    GroupId group;
    size_t voters = 0;
    size_t left = 0;      // of the voters, that could work together
    std::string cause{};  // a clause; empty if it just has too few voters, so that waiting does not help
};
// `stopping` is sorted.
std::vector<StoppedGroup> groups_stopped_by(const Survey& survey, const Nodes& stopping);
// Returns the nodes without any one of which a group could not serve.
Nodes needed_nodes(const Survey& survey);

}  // namespace quern::metadata
