// Looks at each Raft message as a whole. What arrives must have left like that, and what leaves must keep its bounds
// (R19). The audit also notes messages that only trouble explains, for calm_watch.h.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class MessageAudit {
public:
    explicit MessageAudit(AuditedCluster& cluster) : cluster_(cluster) {}

    void leaves(const raft::Message& message);
    void arrives(NodeId self, const raft::Message& message);

    // Notes signs of trouble from now on, until the first one has come.
    void watch_for_trouble();
    // Describes the first sign of trouble; empty if there was none.
    const std::string& trouble() const { return trouble_; }

private:
    // Appends that a follower was sent one after another, since it last answered.
    struct Burst {
        Term term;
        LogIndex last;
        size_t appends = 0;
    };
    const char* sign_of_trouble(const raft::Message& message);
    void check_append(const raft::Message& message);

    AuditedCluster& cluster_;
    // Has a bit for the hash of each message that left. A changed message may meet a bit of another one, but a bug
    // changes many.
    static constexpr size_t hashes = 1 << 19;
    std::vector<bool> left_ = std::vector<bool>(hashes);
    bool watching_ = false;
    std::string trouble_;
    std::map<std::tuple<GroupId, Term, NodeId>, LogIndex> sent_;  // the last entry that went to a follower that answers
    std::map<std::tuple<GroupId, NodeId, NodeId>, Burst> bursts_;  // by leader and follower
};

}  // namespace quern::harness
