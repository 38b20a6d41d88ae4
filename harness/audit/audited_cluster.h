// A running cluster as the parts of the replica auditor see it: all replicas and their disks, what each was seen to
// promise, and what is committed by now (RaftRules).
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "harness/history/verdict.h"
#include "harness/invariants/decision_rules.h"
#include "harness/invariants/durable_log.h"
#include "sim/cluster.h"

namespace quern::harness {

// What the auditor remembers of a replica.
struct ReplicaRecord {
    uint32_t life = 0;
    Term led;              // the last term in which it was seen to lead
    LogIndex led_from;     // its commit index when that began
    LogPosition promised;  // the last entry that it acknowledged, in any of its lives
    bool known = false;    // its log was looked at in this life
};

class AuditedCluster {
public:
    // Both must outlive this object.
    AuditedCluster(sim::World& world, Verdict& verdict);
    // Begins to watch. To be called before the first event; the cluster must outlive this object's use.
    void watch(sim::Cluster& cluster);
    // Ends the watching, before the cluster is destroyed.
    void stop() { cluster_ = nullptr; }
    // What follows may only be called while a cluster is watched.
    bool watching() const { return cluster_ != nullptr; }

    sim::World& world() const { return world_; }
    const sim::ClusterShape& shape() const { return cluster_->shape(); }
    size_t node_count() const { return cluster_->storage_machines().size(); }
    std::vector<NodeId> nodes() const { return cluster_->node_ids(); }
    bool has_run(NodeId node) const { return cluster_->machine_of(node) != nullptr; }
    sim::Machine& machine(NodeId node) const { return *cluster_->machine_of(node); }  // it must have run
    bool has_lost_disk(NodeId node) const { return cluster_->has_lost_disk(node); }
    // Returns the balancer on the cluster's n-th machine, counted round and round; null if none runs there.
    const balancer::Balancer* balancer(uint64_t n) const;
    // These return null where no node runs, or the group has not started.
    replica::ReplicaHost* host(NodeId node) const;
    const raft::Raft* core(NodeId node, GroupId group) const;
    const replica::QueueService* data(NodeId node, GroupId group) const;
    // Returns null if no node knows the queue.
    const metadata::QueueRecord* queue_record(QueueId queue) const;
    // When the catalogue created the queue; zero if no node knows it.
    ClusterTime created(QueueId queue) const;
    // Returns what is remembered of a replica. The first call after a restart begins a new life of it.
    ReplicaRecord& record(NodeId node, GroupId group);

    DurableLog& disk(NodeId node) {
        return *disks_[machine(node).index() - cluster_->storage_machines().front()->index()];
    }
    enum class Look : uint8_t { quick, thorough };
    // Returns whether the node's disk holds that entry. A term of zero stands for any. A disk that was lost counts
    // as holding everything, since nobody can tell any more.
    bool durable_on(NodeId node, GroupId group, LogIndex index, Term term, Look how);

    DecisionRules& decisions() { return decisions_; }
    RaftRules& rules() { return rules_; }
    const RaftRules& rules() const { return rules_; }
    // Returns whether the entry at that position is committed.
    bool is_truth(GroupId group, const LogPosition& position) const;

    // Adds a violation, also to the story.
    void found(const char* invariant, std::string text);

private:
    sim::World& world_;
    Verdict& verdict_;
    sim::Cluster* cluster_ = nullptr;
    RaftRules rules_;
    DecisionRules decisions_;
    std::map<std::pair<NodeId, GroupId>, ReplicaRecord> records_;
    std::vector<std::unique_ptr<DurableLog>> disks_;  // in the order of the machines
};

// "s1 group 2", as the rules name it.
inline std::string replica_name(NodeId node, GroupId group) { return replica_name(RaftRules::Who{node, group}); }

}  // namespace quern::harness
