// Watches every storage node from the inside (replica/observer.h) and checks each of its actions at once against the
// invariants of Raft and storage: R1–R17, R19, R20, R23–R25. It knows all nodes and their disks, and changes nothing.
//
// It only passes on what it observes. Its parts do the checks:
//   cluster     what all parts share                             audited_cluster.h
//   decisions   whether each step has its quorum                 invariants/decision_rules.h
//   elections   who stands, and who votes for whom               election_audit.h
//   messages    whether what arrives is what left                message_audit.h
//   links       which peers are taken for dead                   link_audit.h
//   leaders     what leaders do with their logs                  leader_audit.h
//   promises    what is durable when it is promised              promise_audit.h
//   bodies      whether a snapshot has its bodies beside it      body_audit.h
//   members     how replicas come and go                         membership_audit.h
//   losses      what a disk may lose without a trace             loss_ledger.h
//   models      what commands do to queues                       model_audit.h
//   periodic    costly checks, now and then                      periodic_audit.h
//   reads       what a leader answers without a log entry        invariants/read_rules.h
#pragma once

#include "harness/audit/body_audit.h"
#include "harness/audit/election_audit.h"
#include "harness/audit/link_audit.h"
#include "harness/audit/loss_ledger.h"
#include "harness/audit/membership_audit.h"
#include "harness/audit/message_audit.h"
#include "harness/audit/model_audit.h"
#include "harness/audit/periodic_audit.h"
#include "harness/audit/run_options.h"
#include "harness/invariants/read_rules.h"
#include "system/replica/observer.h"

namespace quern::harness {

class ReplicaAuditor final : public replica::ReplicaObserver {
public:
    // Of a million moments at which a costly check is possible, `deep_per_million` get one.
    ReplicaAuditor(sim::World& world, Verdict& verdict, uint64_t deep_per_million);
    // Begins to watch. To be called before the first event; the cluster must outlive this object's use.
    void watch(sim::Cluster& cluster) { cluster_.watch(cluster); }
    // Adds a callback for each command that a data group's replica applies.
    void watch_commands(Callback<void(const AppliedCommand&)>* applied) { on_command_.push_back(applied); }
    // Adds a callback for each entry that a replica of the catalogue applies.
    void watch_catalogue(Callback<void(const metadata::Catalogue&)> applied) {
        on_catalogue_.push_back(std::move(applied));
    }
    // See BodyAudit::excuse.
    void excuse_disks(Callback<bool(NodeId)> damaged) { bodies_.excuse(std::move(damaged)); }
    MessageAudit& messages() { return messages_; }
    const MembershipAudit& members() const { return members_; }
    DecisionRules& decisions() { return cluster_.decisions(); }
    LossLedger& losses() { return losses_; }
    // Sets a callback for the activities that replicas begin and end.
    using ActivityWatch = Callback<void(NodeId, GroupId, replica::Activity, bool on)>;
    void watch_activities(ActivityWatch told) { on_activity_ = std::move(told); }
    // Ends the watching, before the cluster is destroyed.
    void stop() { cluster_.stop(); }

    // To be called after every event. Now and then it runs costly checks.
    void after_event() { periodic_.after_event(); }
    // Returns the reference model of a data group; null if the group has applied nothing yet.
    const GroupJudge* judge(GroupId group) const { return models_.judge(group); }
    const Journal& journal() const { return models_.journal(); }
    // Lets the models record what becomes of published messages.
    void record_topics(std::shared_ptr<TopicJournal> journal) { models_.record_topics(std::move(journal)); }
    // These return how many terms had a leader, and the hash of the latest state.
    uint64_t term_count(GroupId group) const { return cluster_.rules().term_count(group); }
    uint64_t rolling_hash(GroupId group) const { return cluster_.rules().rolling_hash(group); }
    uint64_t deep_checks() const { return promises_.deep_checks() + periodic_.checks(); }
    uint64_t promises_checked() const { return promises_.promises(); }

private:
    // ReplicaObserver
    void message_leaves(NodeId self, const raft::Message& message) override;
    void message_arrives(NodeId self, const raft::Message& message) override;
    void level_raised(GroupId group, LogIndex index, uint32_t level) override {
        models_.level_raised(group, index, level);
    }
    void command_applied(NodeId self, GroupId group, LogIndex index, ClusterTime time, const queue::Command& command,
                         const queue::Reply& reply) override;
    void applied(NodeId self, GroupId group, const raft::Entry& entry, uint64_t rolling_hash) override;
    void recovered(NodeId self, GroupId group, const raft::Restored& restored) override;
    void erases(NodeId self, GroupId group, Term term) override;
    void stepped(NodeId self, GroupId group, const raft::Raft& core) override;
    void body_left_out(NodeId self, GroupId group, const BodyRef& body) override;
    void known_committed(NodeId self, GroupId group, LogIndex index, Term term) override;
    void restored(NodeId self, GroupId group, LogIndex index, uint64_t rolling_hash) override;
    uint64_t read_begins(GroupId group) override;
    void read_ends(NodeId self, GroupId group, uint64_t read, LogIndex index) override;
    void answers_applied(NodeId self, GroupId group, LogIndex index) override;
    void activity(NodeId self, GroupId group, replica::Activity activity, bool on) override;
    void peer_met(NodeId self, NodeId peer, uint64_t process) override;
    void peer_forgotten(NodeId self, NodeId peer) override;
    void peer_died(NodeId self, NodeId peer) override;
    void judge_message(NodeId self, const raft::Message& message);

    AuditedCluster cluster_;
    ReadRules reads_;
    ElectionAudit elections_;
    LeaderAudit leaders_;
    PromiseAudit promises_;
    ModelAudit models_;
    PeriodicAudit periodic_;
    BodyAudit bodies_;
    MessageAudit messages_{cluster_};
    LinkAudit links_{cluster_};
    MembershipAudit members_{cluster_, bodies_};
    LossLedger losses_{cluster_};
    std::vector<Callback<void(const AppliedCommand&)>*> on_command_;
    std::vector<Callback<void(const metadata::Catalogue&)>> on_catalogue_;
    ActivityWatch on_activity_;
};

}  // namespace quern::harness
