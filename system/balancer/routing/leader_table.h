// Knows where groups are and who leads them: placement from the catalogue, leaders from answers. A leader is only a
// guess: a wrong one costs a hop. Pure, but for asking Upstreams who is connected, and telling it who is needed.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "system/metadata/types.h"

namespace quern::balancer {

class Upstreams;

class LeaderTable {
public:
    explicit LeaderTable(Upstreams& upstreams) : upstreams_(upstreams) {}

    void set_groups(const std::map<GroupId, metadata::GroupRecord>& groups);
    // Returns the nodes that may lead `group`: its replicas, or all storage nodes while its placement is not known
    // (before the catalogue was read, or right after the group was made). Where links are made by need, the nodes
    // of group 0 and one more stand for all.
    std::vector<NodeId> replicas(GroupId group) const;
    bool may_lead(GroupId group, NodeId node) const;
    bool has_ended(GroupId group) const { return ended_.contains(group); }

    NodeId leader(GroupId group) const;  // 0: no guess
    void learned(GroupId group, NodeId leader);
    // Notes that `leader` itself reports that it leads. Returns the node that was thought to lead until then; 0: none,
    // or the same, or the news are old.
    NodeId began(GroupId group, NodeId leader, Term term);
    // Notes that `node` does not lead, or cannot be reached.
    void not_leader(GroupId group, NodeId node);
    // Notes that a search for the leader has failed. Returns for how long searches have, since the group last answered.
    // That time starts again when `partition` is newer than those named before, so it has existed at least as long.
    Duration leaderless_for(GroupId group, QueueId partition, Instant now);
    void answered(GroupId group) { leaderless_.erase(group); }

    // Returns the best node to ask that is not in `tried`: the leader guess, then connected replicas in turn. A suspect
    // is returned only as the first node of a round and if there is no other, since a request that waits for it would
    // miss the next leader. 0 if none is left.
    NodeId pick(GroupId group, const std::vector<NodeId>& tried);

private:
    Upstreams& upstreams_;
    std::map<GroupId, std::vector<NodeId>> placement_;
    std::set<GroupId> ended_;
    struct Leader {
        NodeId node;  // 0: no guess
        Term term;    // the highest that a leader itself reported
    };
    std::map<GroupId, Leader> leaders_;
    struct Leaderless {
        Instant since;
        QueueId newest_partition;
    };
    std::map<GroupId, Leaderless> leaderless_;
    size_t turn_ = 0;
    std::vector<NodeId> catalogue_nodes_;
    size_t failed_rounds_ = 0;
};

}  // namespace quern::balancer
