#include <algorithm>

#include "system/balancer/requests/cluster_requests.h"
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

// A replica that does not know the leader gets no entries, and its node says that it is not ready. One that the
// group is moving away from only has to answer, since it gets no more entries at the end.
bool healthy(const metadata::GroupRecord& record, NodeId leader, const NodeReports& reports) {
    return leader && std::ranges::all_of(record.replicas, [&](NodeId node) {
               if (!metadata::has(record.wanted(), node)) return reports.contains(node) && reports.at(node).has_value();
               const Report* report = report_of(reports, node, record.id);
               return report != nullptr && report->leader == leader;
           });
}

}  // namespace

wire::ClusterStatusResponse merge_status(const std::map<NodeId, metadata::NodeRecord>& nodes,
                                         const std::map<GroupId, metadata::GroupRecord>& groups,
                                         const NodeReports& reports) {
    Status status;
    for (const auto& [id, record] : nodes) {
        auto found = reports.find(id);
        const bool reachable = found != reports.end() && found->second.has_value();
        status.nodes.push_back({record, reachable});
        if (!reachable) continue;
        status.nodes.back().secrets = found->second->secrets;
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
        status.healthy = status.healthy && !is_short && healthy(record, status.groups.back().leader, reports);
    }
    return status;
}

}  // namespace quern::balancer
