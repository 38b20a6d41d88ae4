#include "harness/audit/replica_auditor.h"

#include <fmt/format.h>

#include "harness/audit/turn_steps.h"
#include "system/base/checksum.h"

namespace quern::harness {

namespace {

class CoreView final : public DecisionRules::View {
public:
    CoreView(AuditedCluster& cluster, RaftRules::Who who, const raft::Raft& core)
        : cluster_(cluster), who_(who), core_(core) {}

    Term term_at(LogIndex index) const override { return core_.term_at(index); }
    std::optional<raft::Configuration> configuration_in(LogIndex index) const override {
        const raft::Entry entry = core_.entry_at(index);
        if (entry.kind != raft::EntryKind::configuration) return std::nullopt;
        return raft::decode_configuration(entry.payload.span()).value();
    }
    const raft::Configuration& believed_configuration(LogIndex index) const override {
        return index == core_.status().last ? core_.configuration() : core_.configuration_at(index);
    }
    bool is_on_disk(LogPosition entry) const override {
        return cluster_.durable_on(who_.node, who_.group, entry.index, entry.term, AuditedCluster::Look::thorough);
    }
    bool is_recent(Instant time) const override {
        return cluster_.machine(who_.node).clock().now() <= time + cluster_.shape().election_timeout;
    }

private:
    AuditedCluster& cluster_;
    RaftRules::Who who_;
    const raft::Raft& core_;
};

}  // namespace

ReplicaAuditor::ReplicaAuditor(sim::World& world, Verdict& verdict, uint64_t deep_per_million)
    : cluster_(world, verdict),
      reads_([this](const char* invariant, std::string text) { cluster_.found(invariant, std::move(text)); }),
      elections_(cluster_),
      leaders_(cluster_),
      promises_(cluster_, deep_per_million),
      models_(cluster_, verdict),
      periodic_(cluster_, leaders_, promises_),
      bodies_(cluster_) {}

// --- messages -----------------------------------------------------------------------------------------

void ReplicaAuditor::message_leaves(NodeId self, const raft::Message& message) {
    if (!cluster_.watching()) return;
    messages_.leaves(message);
    cluster_.decisions().leaves(message);
    members_.message_leaves(self, message);
    elections_.check_term(self, message);
    promises_.check_kept(self, message.group);
    if (message.kind == raft::MessageKind::heartbeat_request) {
        reads_.asks({self, message.group}, message.term, message.context);
    }
    for (const raft::Entry& entry : message.entries) {
        cluster_.rules().sent({self, message.group}, entry.index, entry.term, hash64(entry.payload.span()));
    }
    judge_message(self, message);
}

void ReplicaAuditor::judge_message(NodeId self, const raft::Message& message) {
    switch (message.kind) {
        case raft::MessageKind::append_request:
        case raft::MessageKind::heartbeat_request: leaders_.check_leader(self, message); break;
        case raft::MessageKind::append_response:
            if (!message.reject) promises_.check_append(self, message);
            break;
        case raft::MessageKind::pre_vote_request: elections_.check_campaign(self, message); break;
        case raft::MessageKind::pre_vote_response:
            if (!message.reject) elections_.check_pre_vote(self, message);
            break;
        case raft::MessageKind::vote_request: elections_.check_campaign(self, message); [[fallthrough]];
        case raft::MessageKind::vote_response:
            if (message.reject) break;
            elections_.check_vote(self, message);
            promises_.check_vote(self, message);
            break;
        default: break;
    }
}

// Notes a heartbeat's answer when it arrives. While it is on its way it does not confirm the leader.
void ReplicaAuditor::message_arrives(NodeId self, const raft::Message& message) {
    if (!cluster_.watching()) return;
    messages_.arrives(self, message);
    cluster_.decisions().arrives(message, cluster_.machine(self).clock().now());
    if (message.kind != raft::MessageKind::heartbeat_response) return;
    reads_.answers({message.from, message.group}, self, message.term, message.context);
}

void ReplicaAuditor::peer_met(NodeId self, NodeId peer, uint64_t process) {
    if (cluster_.watching()) links_.peer_met(self, peer, process);
}

void ReplicaAuditor::peer_forgotten(NodeId self, NodeId peer) {
    if (cluster_.watching()) links_.peer_forgotten(self, peer);
}

void ReplicaAuditor::peer_died(NodeId self, NodeId peer) {
    if (cluster_.watching()) links_.peer_died(self, peer);
}

// --- state machines -----------------------------------------------------------------------------------

void ReplicaAuditor::command_applied(NodeId self, GroupId group, LogIndex index, ClusterTime time,
                                     const queue::Command& command, const queue::Reply& reply) {
    if (!cluster_.watching()) return;
    for (auto* watcher : on_command_) {
        (*watcher)({self, group, index, time, cluster_.world().now().ns, command, reply});
    }
    models_.command_applied(self, group, index, time, command, reply);
}

void ReplicaAuditor::applied(NodeId self, GroupId group, const raft::Entry& entry, uint64_t rolling_hash) {
    turn_may_end();
    if (!cluster_.watching()) return;
    cluster_.record(self, group);
    cluster_.rules().applied({self, group}, {entry.index, entry.term, hash64(entry.payload.span()), rolling_hash});
    DecisionRules& logs = cluster_.decisions();
    if (!logs.tree(group).includes(logs.committed(group), {entry.term, entry.index})) {
        cluster_.found("R6", fmt::format("{} applies entry {}, which is not committed", replica_name(self, group),
                                         entry.index.value));
    }
    bodies_.check_snapshot_file(self, group);
    members_.applied(group, entry);
    if (group == metadata_group) {
        const replica::ReplicaHost* host = cluster_.host(self);
        if (host == nullptr) return;
        members_.catalogue_applied(host->catalogue(), {entry.term, entry.index});
        for (auto& watcher : on_catalogue_) watcher(host->catalogue());
        return;
    }
    bodies_.applied(self, group, entry.index);
    const replica::QueueService* data = cluster_.data(self, group);
    if (data == nullptr) return;
    if (cluster_.core(self, group)->role() == raft::Role::leader) periodic_.leader_applied(self, group);
    models_.entry_applied(self, group, entry.index, *data);
}

void ReplicaAuditor::answers_applied(NodeId self, GroupId group, LogIndex index) {
    if (cluster_.watching()) promises_.check_answer(self, group, index);
}

// --- restarts and snapshots ---------------------------------------------------------------------------

void ReplicaAuditor::recovered(NodeId self, GroupId group, const raft::Restored& restored) {
    if (!cluster_.watching()) return;
    cluster_.record(self, group);
    cluster_.decisions().starts({self, group}, restored.snapshot.configuration);
    promises_.check_recovery(self, group, restored);
    members_.recovered(self, group, restored);
}

void ReplicaAuditor::erases(NodeId self, GroupId group, Term term) {
    if (!cluster_.watching()) return;
    members_.erases(self, group, term);
    bodies_.erased(self, group);
    cluster_.decisions().erased({self, group});
}

void ReplicaAuditor::stepped(NodeId self, GroupId group, const raft::Raft& core) {
    if (!cluster_.watching()) return;
    const raft::Status status = core.status();
    const LogPosition end{core.term_at(status.last), status.last};
    const CoreView view(cluster_, {self, group}, core);
    if (status.role == raft::Role::leader && end > cluster_.decisions().end({self, group})) {
        if (const auto members = view.configuration_in(end.index)) members_.proposes(self, group, *members);
    }
    cluster_.decisions().stepped({self, group}, {status.role, status.term, status.first.prev(), status.commit, end},
                                 view);
}

void ReplicaAuditor::restored(NodeId self, GroupId group, LogIndex index, uint64_t rolling_hash) {
    turn_steps = 0;  // a whole state is read at a start or from a peer; no client can ask for that
    if (!cluster_.watching()) return;
    cluster_.record(self, group);
    cluster_.rules().restored({self, group}, index, rolling_hash);
    bodies_.restored(self, group, index);
    members_.restored(self, group, index);
}

void ReplicaAuditor::body_left_out(NodeId self, GroupId group, const BodyRef& body) {
    if (cluster_.watching()) bodies_.left_out(self, group, body);
}

void ReplicaAuditor::known_committed(NodeId self, GroupId group, LogIndex index, Term term) {
    if (cluster_.watching()) leaders_.known_committed(self, group, {term, index});
}

// --- reads --------------------------------------------------------------------------------------------

uint64_t ReplicaAuditor::read_begins(GroupId group) {
    if (!cluster_.watching()) return 0;
    const uint64_t read = reads_.begins(cluster_.rules().last(group));
    members_.read_begins(read);
    return read;
}

void ReplicaAuditor::read_ends(NodeId self, GroupId group, uint64_t read, LogIndex index) {
    if (!cluster_.watching()) return;
    DecisionRules& logs = cluster_.decisions();
    const Term term = cluster_.rules().term_at(group, index);
    const raft::Configuration& members = logs.tree(group).configuration({term, index}).members;
    reads_.ends({self, group}, read, index, term, members, logs.configuration({self, group}));
    members_.read_ends(group, read, members);
}

void ReplicaAuditor::activity(NodeId self, GroupId group, replica::Activity activity, bool on) {
    if (cluster_.watching() && on_activity_) on_activity_(self, group, activity, on);
}

}  // namespace quern::harness
