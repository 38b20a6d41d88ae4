#include <algorithm>

#include "system/balancer/requests/cluster_requests.h"
#include "system/metadata/health.h"
#include "system/metadata/replica_count.h"

namespace quern::balancer {

namespace {

using Status = wire::ClusterStatusResponse;
using Report = wire::GroupStatusAnswer::Group;

const Report* report_of(const NodeReports& reports, NodeId node, GroupId group) {
    auto found = reports.find(node);
    if (found == reports.end() || !found->second) return nullptr;
    for (const Report& report : found->second->groups) {
        if (report.id == group) return &report;
    }
    return nullptr;
}

// Merges what the replicas report about a group. If several think that they lead it, the one with the highest term
// does.
Status::Group merge_group(const metadata::GroupRecord& record, const NodeReports& reports) {
    Status::Group group;
    group.id = record.id;
    group.target = record.target;
    group.leaving = record.leaving;
    for (const NodeId node : record.members()) {
        const Report* report = report_of(reports, node, record.id);
        Status::Replica replica;
        replica.node = node;
        replica.reachable = report != nullptr;
        if (report != nullptr) {
            replica.applied = report->applied;
            group.commit = std::max(group.commit, report->commit);
            if (report->is_leader && report->term >= group.term) group.leader = node;
            if (!report->is_leader && report->term > group.term) group.leader = NodeId{};
            group.term = std::max(group.term, report->term);
        }
        group.replicas.push_back(replica);
    }
    for (Status::Replica& replica : group.replicas) replica.leader = replica.node == group.leader;
    return group;
}

metadata::Evidence evidence_of(const wire::GroupStatusAnswer& answer, ClusterTime now) {
    if (answer.evidence) return *answer.evidence;
    metadata::Evidence evidence{answer.report == nullptr ? 0 : metadata::reported_impairments(*answer.report, now)};
    auto& replicas = evidence.replicas.emplace();
    for (const Report& one : answer.groups)
        replicas[one.id] = metadata::reported_replica(one.leader, one.applied, one.commit);
    return evidence;
}

}  // namespace

wire::ClusterStatusResponse merge_status(const std::map<NodeId, metadata::NodeRecord>& nodes,
                                         const std::map<GroupId, metadata::GroupRecord>& groups,
                                         const NodeReports& reports, ClusterTime now) {
    metadata::NodeEvidence evidence;
    for (const auto& [id, answer] : reports) {
        if (answer) evidence[id] = evidence_of(*answer, now);
    }
    Status status;
    for (const auto& [id, record] : nodes) {
        auto found = reports.find(id);
        const bool reachable = found != reports.end() && found->second.has_value();
        status.nodes.push_back({record, reachable});
        if (!reachable) continue;
        status.nodes.back().secrets = found->second->secrets;
        status.nodes.back().evidence = evidence.at(id);
        const wire::Moves& moves = found->second->moves;
        std::ranges::copy(moves.under_way, std::back_inserter(status.moves.under_way));
        std::ranges::copy(moves.waits, std::back_inserter(status.moves.waits));
        std::ranges::copy(moves.next, std::back_inserter(status.moves.next));
        status.moves.leaving_mib.insert(moves.leaving_mib.begin(), moves.leaving_mib.end());
        if (moves.capacity) status.moves.capacity = moves.capacity;
        if (found->second->settings) status.settings = found->second->settings;
        // Only nodes that have a replica of the catalogue know these numbers, and one that lags behind knows less.
        status.queues = std::max(status.queues, found->second->queues);
        status.users = std::max(status.users, found->second->users);
    }
    status.healthy = !groups.empty();
    for (const auto& [id, record] : groups) {
        if (record.has_ended() && record.held.empty()) continue;
        status.groups.push_back(merge_group(record, reports));
        if (record.has_ended()) continue;  // it is shown until all have erased it
        const bool is_short = status.settings && metadata::lacks_replicas(*status.settings, id, record.replicas.size());
        status.healthy =
            status.healthy && !is_short &&
            metadata::assess_group(id, record.replicas, record.target, status.groups.back().leader, evidence)
                .is_replicating();
    }
    return status;
}

}  // namespace quern::balancer
