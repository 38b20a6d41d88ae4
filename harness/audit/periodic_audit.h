// Makes costly checks now and then, between two events: a node's own invariants, its log against its disk, a
// balancer's cache against the catalogue (Q24), and whether a long poll waits although messages are ready (L5).
#pragma once

#include <map>
#include <utility>

#include "harness/audit/leader_audit.h"
#include "harness/audit/promise_audit.h"
#include "system/balancer/balancer.h"

namespace quern::harness {

class PeriodicAudit {
public:
    // All must outlive this object.
    PeriodicAudit(AuditedCluster& cluster, LeaderAudit& leaders, PromiseAudit& promises);

    // To be called after every event.
    void after_event();
    // To be called when a leader has applied an entry, which may have made messages ready. Its long polls are checked
    // soon.
    void leader_applied(NodeId self, GroupId group);
    uint64_t checks() const { return checks_; }

private:
    void check_node(NodeId node);
    void check_balancer(const balancer::Balancer& balancer, NodeId node);
    void check_polls();
    void check_polls(NodeId node, GroupId group);

    AuditedCluster& cluster_;
    LeaderAudit& leaders_;
    PromiseAudit& promises_;
    uint64_t events_ = 0;
    uint64_t next_node_event_;                              // the event after which a node is checked
    std::map<std::pair<NodeId, GroupId>, uint64_t> polls_;  // the event after which they are checked
    uint64_t polls_due_ = UINT64_MAX;                       // the first of them
    uint64_t checks_ = 0;
};

}  // namespace quern::harness
