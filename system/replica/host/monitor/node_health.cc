#include "system/replica/host/monitor/node_health.h"

#include "system/metadata/held_expiry.h"
#include "system/metadata/replica_count.h"

namespace quern::replica {

namespace {

metadata::Nodes sorted_with(metadata::Nodes nodes, NodeId more = {}) {
    if (more && std::ranges::count(nodes, more) == 0) nodes.push_back(more);
    std::ranges::sort(nodes);
    return nodes;
}

}  // namespace

void NodeHealth::every_ping() {
    if (now() - sampled_ < links_.ping_patience() / 2) return;
    sampled_ = now();
    earlier_commits_ = std::exchange(commits_, {});
    for (const auto& [id, replica] : groups_.replicas()) {
        if (replica->started()) commits_[id] = replica->status().commit;
    }
}

metadata::Impairments NodeHealth::impairments() const {
    using namespace metadata::impairment;
    const Env& env = host_.env();
    const int64_t expires = env.metrics.gauge_value("certificate_expires_seconds");
    metadata::Impairments found = is_stopping_ || host_.storage().failed() ? stopping : 0;
    if (disk_.stuck_for() > Duration::zero()) found |= disk_stuck;
    if (host_.disk_full(host_.self())) found |= disk_full;
    if (links_.lacks_time(host_.self())) found |= no_time;
    if (!links_.clock().own_clock_agrees(now())) found |= clock_off;
    if (links_.clock().correction().holds_expiry() && view_.level() < evidence_level) found |= awaits_level;
    if (expires > 0 && expires <= env.clock.wall().latest.ns / 1'000'000'000) found |= certificate_expired;
    return found;
}

metadata::Evidence NodeHealth::evidence() const {
    metadata::Evidence own{impairments(), sorted_with(links_.reachability().reached(now()), host_.self())};
    auto& replicas = own.replicas.emplace();
    for (const auto& [id, replica] : groups_.replicas()) {
        if (!replica->started()) continue;
        const raft::Status status = replica->status();
        replicas[id] = {
            .leader = status.leader,
            .stored = std::min(status.persisted, status.applied),
            .committed_earlier = earlier_commits_.contains(id) ? earlier_commits_.at(id) : replica->commit_at_start(),
            .is_complete = !status.recovering && !status.joining && !replica->bodies().awaits_repair(),
            .voters = sorted_with(replica->configuration().voters),
            .old_voters = sorted_with(replica->configuration().voters_old)};
    }
    return own;
}

bool NodeHealth::is_silent(NodeId node) const {
    const Reachability& network = links_.reachability();
    return links_.has(node) && !network.reaches(node, now()) && !network.relay_to(node, now());
}

bool NodeHealth::is_lost(NodeId node) const {
    return view_.node(node) != nullptr && view_.node(node)->state == metadata::NodeStateKind::lost;
}

metadata::Evidence NodeHealth::evidence_of_peer(NodeId peer) const {
    metadata::Evidence shown{links_.impairments(peer) | (links_.is_ready(peer) ? 0 : metadata::impairment::not_ready)};
    if (links_.reachability().reaches(peer, now()))
        shown.reaches = sorted_with(links_.reachability().reached_by(peer), peer);
    return shown;
}

metadata::Survey NodeHealth::survey() const {
    metadata::Survey survey;
    for (const auto& [id, node] : view_.nodes()) {
        if (!is_lost(id) && !is_silent(id))
            survey.evidence[id] = id == host_.self() ? evidence() : evidence_of_peer(id);
    }
    const metadata::Catalogue& catalogue = groups_.catalogue();
    for (const auto& [id, record] : view_.groups()) {
        if (record.has_ended()) continue;
        const GroupReplica* replica = metadata::has(record.wanted(), host_.self()) ? groups_.replica(id) : nullptr;
        const bool would_know_leader = replica != nullptr && replica->started() && !replica->status().joining;
        metadata::GroupHealth& group = survey.groups.emplace_back(
            metadata::assess_group(id, record.replicas, record.target,
                                   would_know_leader ? replica->status().leader : NodeId{}, survey.evidence));
        group.has_leader = group.has_leader || !would_know_leader;
        group.lacks_replicas =
            (catalogue.bootstrapped() && metadata::lacks_replicas(catalogue.settings(), id, record.replicas.size())) ||
            std::ranges::any_of(record.replicas, [this](NodeId node) { return is_lost(node); });
    }
    return survey;
}

// Thousands of queues may be created in a second, so the result is kept for a moment.
const std::vector<GroupId>& NodeHealth::groups_to_avoid() {
    if (now() < avoided_until_) return avoided_;
    avoided_until_ = now() + links_.ping_patience() / 30;
    avoided_.clear();
    for (const metadata::GroupHealth& group : survey().groups) {
        if (group.id != metadata_group && (group.is_stopped() || group.lacks_space() || group.lacks_time()))
            avoided_.push_back(group.id);
    }
    return avoided_;
}

}  // namespace quern::replica
