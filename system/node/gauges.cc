#include "system/node/gauges.h"

#include "system/balancer/balancer.h"
#include "system/base/telemetry/certificate_expiry.h"
#include "system/base/version.h"
#include "system/http/port.h"
#include "system/node/node.h"
#include "system/replica/host/monitor/reporter.h"

namespace quern::node {

namespace {

// Sets gauges from numbers of any type.
struct Gauges {
    Metrics& metrics;
    void set(const std::string& name, auto value) const { metrics.gauge(name).set(static_cast<int64_t>(value)); }
    void set(std::string_view name, std::string_view label, std::string_view of, auto value) const {
        set(labelled(name, label, of), value);
    }
};

void add_balancer(Node& node, const Gauges& gauges) {
    const balancer::Stats stats = node.balancer()->stats();
    gauges.set("connections", "role", "client", stats.sessions);
    gauges.set("polls_parked", stats.parked);
    gauges.set("balancer_requests_in_flight", stats.inflight);
    gauges.set("balancer_client_memory_bytes", stats.memory_bytes);
    gauges.set("balancer_catalogue_fresh", stats.catalogue_fresh);
    gauges.set("balancer_nodes_unconnected", stats.nodes_unconnected);
    gauges.metrics.gauge("balancer_load")
        .set_thousandths(node.storing() ? node.host()->membership().meter().busy() : stats.busy);
    gauges.metrics.counter("balancer_requests_total").value = stats.requests;
    gauges.metrics.counter("balancer_retries_total").value = stats.retries;
    // The names of the first release.
    gauges.set("balancer_sessions", stats.sessions);
    gauges.set("balancer_polls_parked", stats.parked);
    for (const std::string name : {"balancer_nodes_suspected", "balancer_nodes_quiet", "balancer_deletions_finished"})
        gauges.metrics.counter(name) = gauges.metrics.counter(name + "_total");
}

void add_replicas(const replica::ReplicaHost& host, GroupSeries series, const Gauges& gauges) {
    size_t leading = 0;
    size_t leaderless = 0;
    size_t queues = 0;
    uint64_t unapplied = 0;
    uint64_t behind = 0;
    for (const auto& [id, group] : host.groups()) {
        const raft::Status status = group->started() ? group->status() : raft::Status{};
        leaderless += status.leader ? 0 : 1;
        unapplied += status.commit.value - std::min(status.applied, status.commit).value;
        if (const replica::QueueService* data = host.data(id))
            queues += data->state().queue_count() - data->state().topics().size();
        if (status.role != raft::Role::leader) continue;
        ++leading;
        for (const raft::PeerStatus& peer : group->peers()) {
            if (!peer.learner)
                behind = std::max(behind, status.commit.value - std::min(peer.match, status.commit).value);
        }
    }
    if (series != GroupSeries::total) {
        gauges.set("groups", "role", "leader", leading);
        gauges.set("groups", "role", "follower", host.groups().size() - leading);
    }
    if (series != GroupSeries::by_role) gauges.set("groups", host.groups().size());
    gauges.set("groups_leading", leading);
    gauges.set("groups_without_leader", leaderless);
    gauges.set("group_entries_unapplied", unapplied);
    gauges.set("group_queues", queues);
    gauges.set("replica_behind_entries", behind);
    gauges.set("messages_held", host.messages());
}

void add_membership(const replica::ReplicaHost& host, const Gauges& gauges) {
    gauges.set("catalogue_version", host.view().version().value);
    gauges.metrics.gauge("node_load").set_thousandths(host.membership().meter().busy());
    const metadata::Capacity capacity = host.membership().seat().capacity().value_or(metadata::Capacity{});
    gauges.set("nodes_wanted", capacity.nodes_wanted);
    gauges.set("balancers_wanted", capacity.balancers_wanted);
    size_t moving = 0;
    size_t here = 0;
    size_t short_of_replicas = 0;
    for (const auto& [id, record] : host.view().groups()) {
        here += metadata::has(record.held, host.self()) ? 1 : 0;
        moving += record.target.empty() ? 0 : 1;
        short_of_replicas += std::ranges::any_of(record.replicas, [&](NodeId node) {
            const metadata::NodeRecord* known = host.view().node(node);
            return known != nullptr && known->state == metadata::NodeStateKind::lost;
        });
    }
    gauges.set("replicas_here", here);
    gauges.set("moves_under_way", moving);
    gauges.set("groups_short_of_replicas", short_of_replicas);
}

void add_report(const metadata::HealthReport& report, const Gauges& gauges) {
    gauges.set("messages", "state", "ready", report.ready);
    gauges.set("messages", "state", "leased", report.leased);
    gauges.set("messages", "state", "delayed", report.delayed);
    gauges.set("disk_bytes", "kind", "messages", report.message_bytes);
    gauges.set("disk_bytes", "kind", "log", report.log_bytes);
    gauges.set("disk_bytes", "kind", "spare", report.spare_bytes);
    gauges.set("disk_bytes", "kind", "snapshots", report.snapshot_bytes);
    gauges.set("disk_free_bytes", report.free_bytes);
    gauges.metrics.gauge("clock_offset_seconds").set_thousandths(report.clock_offset_us / 1000);
    int64_t oldest_ms = 0;
    for (const metadata::QueueReport& queue : report.queues) oldest_ms = std::max(oldest_ms, queue.oldest_ms);
    gauges.metrics.gauge("oldest_message_seconds").set_thousandths(oldest_ms);
}

}  // namespace

void add_gauges(Node& node, WallTime now, GroupSeries groups, Metrics& metrics) {
    const Gauges gauges{metrics};
    const uint32_t level = node.storing()               ? node.host()->view().level()
                           : node.balancer() != nullptr ? node.balancer()->stats().level
                                                        : 0;
    gauges.set(labelled("build_info", "version", program_version), "level", std::to_string(level), 1);
    gauges.set("node_ready", node.reason_not_ready().empty());
    if (node.admin() != nullptr) gauges.set("connections", "role", "admin", node.admin()->connections());
    if (node.balancer() != nullptr) add_balancer(node, gauges);
    metadata::Survey survey;
    if (node.storing()) {
        add_replicas(*node.host(), groups, gauges);
        add_membership(*node.host(), gauges);
        survey = node.host()->reporter().survey();
        add_report(survey.reports.front(), gauges);
        gauges.set("backup_completed_seconds", survey.upkeep.backup.ms / 1000);
        gauges.set("catalogue_reachable", metadata::catalogue_works(survey));
    } else {
        survey.time = {now.ns / 1'000'000};
        survey.reports.emplace_back().certificate_ends_ms = reported_certificate_expiry_ms(metrics, now.ns);
    }
    const std::vector<metadata::Problem> problems = metadata::find_problems(survey);
    for (const metadata::ProblemKind& kind : metadata::problem_kinds())
        gauges.set("problem", "code", kind.name, std::ranges::count(problems, kind.name, &metadata::Problem::code));
}

}  // namespace quern::node
