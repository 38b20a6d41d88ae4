#include "system/node/node_pages.h"

#include "system/base/tuning.h"
#include "system/node/departure.h"
#include "system/node/host_departure.h"
#include "system/node/node.h"

namespace quern::node {

namespace {

HttpPage verdict(const std::string& reason_against, const std::string& yes) {
    return {reason_against.empty() ? 200 : 503, HttpPage{}.type,
            (reason_against.empty() ? yes : reason_against) + "\n"};
}

}  // namespace

std::optional<HttpPage> NodePages::page(const std::string& path) {
    if (path == "/health") return HttpPage{200, HttpPage{}.type, "alive\n"};
    if (path == "/ready") return verdict(node_.reason_not_ready(), "ready");
    if (path == "/drained") return verdict(of_storage(reason_not_drained), "drained");
    if (path == "/safe-to-stop") return verdict(of_storage(reason_not_safe_to_stop), "safe to stop");
    if (path == "/host/drained") return verdict(of_storage(reason_own_host_not_drained), "drained");
    if (path == "/host/safe-to-stop") return verdict(of_storage(reason_own_host_not_safe_to_stop), "safe to stop");
    if (path != "/metrics") return std::nullopt;
    take_gauges();
    return HttpPage{200, "text/plain; version=0.0.4; charset=utf-8", env_.metrics.to_prometheus()};
}

std::string NodePages::of_storage(std::string (*reason)(const replica::ReplicaHost&)) {
    if (node_.config().role == Role::balancer) return {};
    return node_.storing() ? reason(*node_.host()) : node_.reason_not_ready();
}

void NodePages::take_gauges() {
    Metrics& metrics = env_.metrics;
    metrics.gauge("node_ready").set(node_.reason_not_ready().empty() ? 1 : 0);
    if (balancer::Balancer* balancer = node_.balancer()) {
        const balancer::Stats stats = balancer->stats();
        metrics.gauge("balancer_sessions").set(static_cast<int64_t>(stats.sessions));
        metrics.gauge("balancer_requests_in_flight").set(static_cast<int64_t>(stats.inflight));
        metrics.gauge("balancer_polls_parked").set(static_cast<int64_t>(stats.parked));
        metrics.gauge("balancer_client_memory_bytes").set(static_cast<int64_t>(stats.memory_bytes));
        metrics.gauge("balancer_catalogue_fresh").set(stats.catalogue_fresh ? 1 : 0);
        metrics.gauge("balancer_nodes_unconnected").set(static_cast<int64_t>(stats.nodes_unconnected));
        metrics.gauge("balancer_load")
            .set_thousandths(node_.storing() ? node_.host()->membership().meter().busy() : stats.busy);
        metrics.counter("balancer_requests_total").value = stats.requests;
        metrics.counter("balancer_retries_total").value = stats.retries;
    }
    if (node_.storing()) take_storage_gauges();
}

void NodePages::take_storage_gauges() {
    Metrics& metrics = env_.metrics;
    replica::ReplicaHost& host = *node_.host();
    int64_t leading = 0;
    int64_t leaderless = 0;
    int64_t behind = 0;
    int64_t queues = 0;
    for (const auto& [id, group] : host.groups()) {
        if (!group->started()) {
            ++leaderless;
            continue;
        }
        const raft::Status status = group->status();
        leading += status.role == raft::Role::leader ? 1 : 0;
        leaderless += status.leader ? 0 : 1;
        behind += static_cast<int64_t>(status.commit.value - std::min(status.applied, status.commit).value);
        if (const replica::QueueService* data = host.data(id)) {
            queues += static_cast<int64_t>(data->state().queue_count());
        }
    }
    metrics.gauge("groups").set(static_cast<int64_t>(host.groups().size()));
    metrics.gauge("groups_leading").set(leading);
    metrics.gauge("groups_without_leader").set(leaderless);
    metrics.gauge("group_entries_unapplied").set(behind);
    metrics.gauge("group_queues").set(queues);
    metrics.gauge("messages").set(static_cast<int64_t>(host.messages()));
    metrics.gauge("catalogue_version").set(static_cast<int64_t>(host.view().version().value));
    metrics.gauge("node_load").set_thousandths(host.membership().meter().busy());
    const metadata::Capacity capacity = host.membership().seat().capacity().value_or(metadata::Capacity{});
    metrics.gauge("nodes_wanted").set(capacity.nodes_wanted);
    metrics.gauge("balancers_wanted").set(capacity.balancers_wanted);
    int64_t moving = 0;
    int64_t here = 0;
    int64_t short_of_replicas = 0;
    for (const auto& [id, record] : host.view().groups()) {
        here += metadata::has(record.held, host.self()) ? 1 : 0;
        moving += record.target.empty() ? 0 : 1;
        short_of_replicas += std::ranges::any_of(record.replicas, [&](NodeId node) {
            const metadata::NodeRecord* known = host.view().node(node);
            return known != nullptr && known->state == metadata::NodeStateKind::lost;
        });
    }
    metrics.gauge("replicas_here").set(here);
    metrics.gauge("moves_under_way").set(moving);
    metrics.gauge("groups_short_of_replicas").set(short_of_replicas);
}

}  // namespace quern::node
