#include "system/wire/status_health.h"

namespace quern::wire {

namespace {

metadata::Evidence reported_evidence(const ClusterStatusResponse& status, NodeId node, ClusterTime now) {
    metadata::Evidence evidence;
    auto& replicas = evidence.replicas.emplace();
    for (const ClusterStatusResponse::Group& group : status.groups) {
        const auto replica = std::ranges::find(group.replicas, node, &ClusterStatusResponse::Replica::node);
        if (replica != group.replicas.end() && replica->reachable)
            replicas[group.id] = metadata::reported_replica(group.leader, replica->applied, group.commit);
    }
    if (status.observation == nullptr) return evidence;
    for (const metadata::HealthReport& report : status.observation->nodes) {
        if (report.node == node) evidence.impairments = metadata::reported_impairments(report, now);
    }
    return evidence;
}

}  // namespace

metadata::NodeEvidence evidence_in(const ClusterStatusResponse& status, ClusterTime now) {
    metadata::NodeEvidence evidence;
    for (const ClusterStatusResponse::Node& node : status.nodes) {
        const NodeId id = node.record.id;
        if (node.reachable) evidence[id] = node.evidence ? *node.evidence : reported_evidence(status, id, now);
    }
    return evidence;
}

metadata::Survey health_of(const ClusterStatusResponse& status, ClusterTime now) {
    metadata::Survey survey{.time = now, .evidence = evidence_in(status, now)};
    for (const ClusterStatusResponse::Group& group : status.groups) {
        metadata::Nodes members;
        for (const ClusterStatusResponse::Replica& replica : group.replicas) members.push_back(replica.node);
        survey.groups.push_back(metadata::assess_group(group.id, members, group.target, group.leader, survey.evidence));
    }
    return survey;
}

}  // namespace quern::wire
