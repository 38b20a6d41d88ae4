#include "harness/audit/body_audit.h"

#include <fmt/format.h>

#include <algorithm>

#include "harness/audit/turn_steps.h"
#include "harness/invariants/durable_bodies.h"
#include "system/base/checksum.h"
#include "system/replica/group/group_replica.h"

namespace quern::harness {

namespace {

// Returns a live body of the entries up to `snapshot` for which `wanted` is true.
template <typename Wanted>
std::optional<BodyRef> find_live_body(replica::ReplicaHost& host, GroupId group, LogIndex snapshot, Wanted wanted) {
    constexpr size_t at_once = 1024;
    const auto state = host.groups().at(group)->machine().freeze();
    for (auto bodies = state->next_bodies(at_once); !bodies.empty(); bodies = state->next_bodies(at_once)) {
        for (const BodyRef& body : bodies) {
            if (body.size_bytes > 0 && body.index <= snapshot && wanted(body)) return body;
        }
    }
    return std::nullopt;
}

}  // namespace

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
    const uint64_t steps = turn_steps;  // the audit is not the node's work
    due_.contains({self, group}) ? check_loaded(self, group, index) : check_disk(self, group);
    turn_steps = steps;
}

void BodyAudit::check_snapshot_file(NodeId self, GroupId group) {
    DurableLog& disk = cluster_.disk(self);
    const auto is_safe = [&] {
        const DurableLog::Group* log = disk.find(group);
        return log == nullptr || !log->snapshot || disk.has_snapshot_file(group, log->snapshot);
    };
    if (is_safe() || (damaged_ && damaged_(self))) return;
    disk.look();
    if (is_safe()) return;
    cluster_.found("R14", fmt::format("{} has the snapshot {} in its log, but a power cut could take the file",
                                      replica_name(self, group), disk.find(group)->snapshot.value));
}

void BodyAudit::check_new_voter(NodeId leader, GroupId group, NodeId learner) {
    const raft::Raft* core = cluster_.core(leader, group);
    if (group == metadata_group || core == nullptr || cluster_.core(learner, group) == nullptr) return;
    // Damage may strike after the learner's last response. An entry that the leader has yet to apply may drop a body.
    if ((damaged_ && damaged_(learner)) || core->status().applied < cluster_.rules().last(group)) return;
    const storage::NodeStorage& storage = *cluster_.host(learner)->node_storage();
    const uint64_t steps = turn_steps;
    const auto lacking = find_live_body(*cluster_.host(leader), group, storage.ends_of(group).snapshot,
                                        [&](const BodyRef& body) { return !storage.stores_body(group, body); });
    turn_steps = steps;
    if (!lacking) return;
    cluster_.found("R25", fmt::format("{} makes s{} a voter, which lacks a live body of the entry {}",
                                      replica_name(leader, group), learner.value, lacking->index.value));
}

void BodyAudit::check_disk(NodeId self, GroupId group) {
    if (cluster_.core(self, group) == nullptr || cluster_.has_lost_disk(self)) return;
    const sim::Platter& platter = cluster_.machine(self).disk().platter();
    replica::ReplicaHost& host = *cluster_.host(self);
    const storage::NodeStorage& storage = *host.node_storage();
    const DurableBodies files(platter, {storage.superblock().node_uuid, host.groups().at(group)->incarnation(), group});
    if (files.settled()) return;
    if (const std::string path = files.early_footer(); !path.empty()) {
        return cluster_.found("R17", fmt::format("{} has written the footer of {} before its records are durable",
                                                 replica_name(self, group), path));
    }
    cluster_.disk(self).look();
    const DurableLog::Group* log = cluster_.disk(self).find(group);
    if (log == nullptr) return;
    const std::pair now(log->snapshot, platter.directory_point());
    if (std::exchange(read_at_[{self, group}], now) == now) return;
    const std::vector<BodyRef> safe = files.safe();
    const auto at_risk = find_live_body(host, group, log->snapshot, [&](const BodyRef& body) {
        return !std::binary_search(safe.begin(), safe.end(), body) && storage.stores_body(group, body) &&
               !storage.missing_bodies(group).contains(body);
    });
    if (!at_risk) return;
    cluster_.found("R17", fmt::format("{} has the snapshot {}, but a power cut could take a live body of the entry {}",
                                      replica_name(self, group), log->snapshot.value, at_risk->index.value));
}

void BodyAudit::check_loaded(NodeId self, GroupId group, LogIndex index) {
    const auto due = due_.find({self, group});
    // After a crash the replica may be back in front of a snapshot that it had not finished installing.
    const bool given_up = index <= due->second.snapshot;
    replica::ReplicaHost* host = cluster_.host(self);
    if (!given_up && (index < due->second.from || cluster_.core(self, group) == nullptr)) return;
    if (!given_up && !(damaged_ && damaged_(self))) check(*host, group, due->second.snapshot);
    if (!given_up) check_cache(*host, group, due->second.snapshot);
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
    const auto lost = find_live_body(host, group, snapshot, [&](const BodyRef& body) {
        return !host.node_storage()->stores_body(group, body) && !never_had_.contains({host.self(), group, body});
    });
    if (!lost) return;
    cluster_.found("R17", fmt::format("{} has the snapshot {}, but not a live body of the entry {}",
                                      replica_name(host.self(), group), snapshot.value, lost->index.value));
}

}  // namespace quern::harness
