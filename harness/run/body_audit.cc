#include "harness/run/body_audit.h"

#include <fmt/format.h>

#include "harness/run/turn_steps.h"
#include "system/base/checksum.h"

namespace quern::harness {

void BodyAudit::restored(NodeId self, GroupId group, LogIndex index) {
    if (group != metadata_group) due_[{self, group}] = {index, cluster_.rules().last(group)};
    if (replica::ReplicaHost* host = cluster_.host(self)) check_cache(*host, group, index);
}

void BodyAudit::left_out(NodeId sender, GroupId group, const BodyRef& body) {
    const bool destroyed = (damaged_ && damaged_(sender)) || never_had_.contains({sender, group, body});
    if (!destroyed) return;
    // A replica that does not know the commit index needs the snapshot's earlier terms to trust its copy.
    const bool terms_kept = cluster_.shape().tuning.earlier_terms_kept >= cluster_.rules().term_count(group);
    for (const NodeId node : cluster_.nodes()) {
        const raft::Raft* core = cluster_.core(node, group);
        const Term term = cluster_.rules().term_at(group, body.index);
        const bool has_copy =
            (core != nullptr && core->status().commit >= body.index) ||
            (terms_kept && cluster_.durable_on(node, group, body.index, term, AuditedCluster::Look::quick));
        if (!has_copy) never_had_.emplace(node, group, body);
    }
}

void BodyAudit::applied(NodeId self, GroupId group, LogIndex index) {
    const auto due = due_.find({self, group});
    if (due == due_.end()) return;
    // After a crash the replica may be back in front of a snapshot that it had not finished installing.
    const bool given_up = index <= due->second.snapshot;
    replica::ReplicaHost* host = cluster_.host(self);
    if (!given_up && (index < due->second.from || cluster_.core(self, group) == nullptr)) return;
    const uint64_t steps = turn_steps;  // the audit is not the node's work
    if (!given_up && !(damaged_ && damaged_(self))) check(*host, group, due->second.snapshot);
    if (!given_up) check_cache(*host, group, due->second.snapshot);
    turn_steps = steps;
    due_.erase(due);
}

void BodyAudit::check_cache(replica::ReplicaHost& host, GroupId group, LogIndex snapshot) {
    const uint64_t steps = turn_steps;
    for (LogIndex index = snapshot; index; index = index.prev()) {
        const Buffer* payload = host.node_storage()->cached_payload(group, index);
        if (payload != nullptr) cluster_.rules().cached({host.self(), group}, index, hash64(payload->span()));
    }
    turn_steps = steps;
}

void BodyAudit::check(replica::ReplicaHost& host, GroupId group, LogIndex snapshot) {
    constexpr size_t at_once = 1024;
    const auto state = host.groups().at(group)->machine().freeze();
    for (auto bodies = state->next_bodies(at_once); !bodies.empty(); bodies = state->next_bodies(at_once)) {
        for (const BodyRef& body : bodies) {
            if (body.size_bytes == 0 || body.index > snapshot || host.node_storage()->stores_body(group, body))
                continue;
            if (never_had_.contains({host.self(), group, body})) continue;
            return cluster_.found("R17",
                                  fmt::format("{} has the snapshot {}, but not a live body of the entry {}",
                                              replica_name(host.self(), group), snapshot.value, body.index.value));
        }
    }
}

}  // namespace quern::harness
