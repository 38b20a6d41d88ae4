// Judges what nodes conclude from their links (R20). Pre-votes hide a wrong conclusion, and timeouts a missing one, so
// neither shows anywhere else.
#pragma once

#include <map>
#include <utility>

#include "harness/audit/audited_cluster.h"

namespace quern::harness {

class LinkAudit {
public:
    explicit LinkAudit(AuditedCluster& cluster) : cluster_(cluster) {}

    // See replica::ReplicaObserver.
    void peer_met(NodeId self, NodeId peer, uint64_t process);
    void peer_forgotten(NodeId self, NodeId peer) { belief(self, peer).process = 0; }
    void peer_died(NodeId self, NodeId peer);

private:
    struct Belief {
        uint32_t life = 0;     // of the node that believes it
        uint64_t process = 0;  // of the peer; 0: none is taken for alive
        uint32_t deaths = 0;
    };
    Belief& belief(NodeId self, NodeId peer);

    AuditedCluster& cluster_;
    std::map<std::pair<NodeId, NodeId>, Belief> beliefs_;
};

}  // namespace quern::harness
